import type { ComponentConfig } from '../config/agent-config.ts';
import type { Service } from '../discovery/facts/host-facts.ts';
import type { Interview } from '../discovery/rules/interview.ts';
import type { Part } from '../discovery/rules/part.ts';
import { APPLY_IT, type HostChanges, serviceNames } from './host-change.ts';

export interface Configured {
  readonly node: string;
  readonly component: ComponentConfig;
}

/**
 * Adds the moves that `part_of` answers ask for: a node whose service is said to be part of another node gives all
 * its components to that one. Without an answer nodes stay apart, since the operator may have separated them.
 */
export function withMergedNodes(
  { changed, added }: HostChanges,
  configured: readonly Configured[],
  host: { readonly services: readonly Service[]; readonly parts: readonly Part[] },
  interview: Interview,
): HostChanges {
  const into = new Map<string, string>();
  const finalNode = (node: string): string => {
    const next = into.get(node);
    return next === undefined ? node : finalNode(next);
  };
  const nodeOf = (service = ''): string | undefined => {
    const owner = configured.find(({ component }) => serviceNames(component).includes(service));
    return owner && finalNode(owner.node);
  };
  for (const service of host.services) {
    const [from, to] = [nodeOf(service.name), nodeOf(interview.given(service, 'part_of'))];
    if (from !== undefined && to !== undefined && from !== to) into.set(from, to);
  }
  const moving = configured.filter(({ node }) => into.has(node));
  const departures = moving.map(({ node, component }) => ({
    node,
    component: component.binary_name,
    found: `The node ${node} leaves the fleet, and its earlier upgrades can no longer be rolled back`,
    advice: APPLY_IT,
    fix: 'remove' as const,
  }));
  const arrivals = moving.map(({ node, component }) => ({
    service: serviceNames(component)[0] ?? component.binary_name,
    node: finalNode(node),
    from: { node, component: component.binary_name },
    isValidator: host.parts.some((one) => one.isValidator && serviceNames(component).includes(one.service.name)),
    found: `${component.binary_name} becomes part of the node ${finalNode(node)}, and is on its chain`,
    advice: APPLY_IT,
  }));
  return {
    changed: [...changed.filter(({ node }) => !into.has(node)), ...departures],
    added: [...arrivals, ...added.map((one) => ({ ...one, node: one.node && finalNode(one.node) }))],
  };
}
