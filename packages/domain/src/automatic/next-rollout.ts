import { VALIDATOR } from '../node/node-types.ts';
import { compareVersions } from '../release/find/compare-versions.ts';
import { isSameVersion, type VersionScheme } from '../release/find/version-scheme.ts';
import type { NodeTypeFacts, OwnManifest } from './automatic-facts.ts';

/** The node types that one rollout takes. As facts they count as one type, whose name lists them. */
export interface RolloutNodes extends NodeTypeFacts {
  readonly types: readonly string[];
}

/**
 * Which of the types that still need an upgrade go into its next rollout, and with which manifest.
 * @param remaining in the order in which a release reaches them
 * @returns null if there are none
 */
export function nextRollout(
  remaining: readonly NodeTypeFacts[],
  isFork: boolean,
  scheme?: VersionScheme,
): RolloutNodes | null {
  const lead = isFork ? forkLead(remaining, scheme) : remaining[0];
  if (lead === undefined) return null;
  const { manifest } = lead;
  const sharesManifest = (nodes: NodeTypeFacts): boolean => nodes.manifest?.upgradeId === manifest?.upgradeId;
  const firstOther = remaining.findIndex((nodes) => !sharesManifest(nodes));
  const taken = isFork
    ? remaining.filter((nodes) => sharesManifest(nodes) || mayServe(manifest, nodes.manifest, scheme))
    : remaining.slice(0, firstOther === -1 ? undefined : firstOther);
  const types = taken.map(({ nodeType }) => nodeType);
  const versions = [...new Set(taken.flatMap((nodes) => nodes.versions))];
  return { ...lead, types, nodeType: types.join(', '), versions };
}

/** All nodes cross a fork with one release: the newest that an operator has named, by preference for the validators. */
function forkLead(remaining: readonly NodeTypeFacts[], scheme?: VersionScheme): NodeTypeFacts | undefined {
  const isNamed = ({ manifest }: NodeTypeFacts): number => Number(manifest !== null);
  const isValidator = ({ nodeType }: NodeTypeFacts): number => Number(nodeType === VALIDATOR);
  return remaining.toSorted(
    (one, other) =>
      isNamed(other) - isNamed(one) ||
      (compareVersions(other.manifest?.version ?? '', one.manifest?.version ?? '', scheme) ?? 0) ||
      isValidator(other) - isValidator(one),
  )[0];
}

/** Whether nodes get exactly the config changes and hooks that are meant for them if `lead` replaces their manifest. */
function mayServe(lead: OwnManifest | null, own: OwnManifest | null, scheme?: VersionScheme): boolean {
  if (lead === null) return false;
  if (own === null) return lead.changes === '';
  return (
    lead.changes === own.changes &&
    (lead.changes === '' || lead.forEveryType || isSameVersion(lead.version, own.version, scheme))
  );
}
