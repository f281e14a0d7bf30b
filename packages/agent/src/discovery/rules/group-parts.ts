import type { Role } from '@hoodcloud/contracts/presets/clients/preset';
import type { HostFacts } from '../facts/host-facts.ts';
import { isNearby, leadsTo } from './addresses.ts';
import type { Interview } from './interview.ts';
import type { Part } from './part.ts';

const DEPENDS_ON: Partial<Record<Role, Role>> = { consensus: 'execution', validator: 'consensus' };

/** The parts of one node, each after the one that it depends on. */
export type Group = readonly [Part, ...Part[]];

/** Joins parts that connect to each other into nodes. */
export function groupParts(host: HostFacts, parts: readonly Part[], interview: Interview): Group[] {
  const parents = new Map<Part, Part>();
  const rootOf = (part: Part): Part => {
    const parent = parents.get(part);
    return parent === undefined ? part : rootOf(parent);
  };
  // Parts with the operator's answer come first, because that may settle the question for the part that it names.
  const isAnswered = ({ service }: Part): number => Number(interview.given(service, 'part_of') !== undefined);
  const ordered = parts.toSorted((one, other) => isAnswered(other) - isAnswered(one));
  for (const part of ordered) {
    const others = parts.filter((other) => rootOf(other) !== part);
    const parent = parentOf(host, part, others, interview);
    if (parent !== null) parents.set(part, parent);
  }
  const withDependants = (part: Part): Group => [
    part,
    ...parts.filter((other) => parents.get(other) === part).flatMap(withDependants),
  ];
  return parts.filter((part) => !parents.has(part)).map(withDependants);
}

function parentOf(host: HostFacts, part: Part, others: readonly Part[], interview: Interview): Part | null {
  const { service } = part;
  const chainOf = (one: Part): string | null => interview.given(one.service, 'chain') ?? one.chain.id;
  let { certain, possible } = linksOf(host, part, others);
  if (part.role === null) {
    // Nothing is known about its connections, so a shared chain or binary is the only hint.
    const sharesBinary = (other: Part): boolean =>
      part.installation !== null && other.installation?.realPath === part.installation.realPath;
    const isRelated = (other: Part): boolean =>
      (chainOf(part) !== null && chainOf(other) === chainOf(part)) || sharesBinary(other);
    possible = others.filter(isRelated);
  } else if (certain.length === 0) {
    possible = possible.filter(
      (other) => chainOf(other) === null || chainOf(part) === null || chainOf(other) === chainOf(part),
    );
    if (possible.length === 1 && part.upstream !== null) certain = possible;
    if (possible.length === 0) possible = unpaired(host, part, others);
  }
  const found = certain[0]?.service.name ?? (possible.length === 0 ? 'none' : null);
  const offered = interview.given(service, 'part_of') === undefined && found === null ? possible : others;
  const answer = interview.settle(service, 'part_of', found, {
    text: `Does ${service.name} depend on another service, as part of the same node? If so, name that service.`,
    choices: ['none', ...offered.map((other) => other.service.name)],
  });
  return others.find((other) => other.service.name === answer) ?? null;
}

/** The execution clients that nothing uses, for a beacon node that looks for one on this host and reaches none. */
function unpaired(host: HostFacts, part: Part, others: readonly Part[]): Part[] {
  if (part.role !== 'consensus' || part.upstream?.some((address) => !isNearby(host, address))) return [];
  const used = others.flatMap((other) => linksOf(host, other, others).certain);
  return others.filter((other) => other.role === 'execution' && !used.includes(other));
}

/** The parts that this one connects to, by the order of its addresses, of which the later ones are fallbacks. */
function linksOf(host: HostFacts, part: Part, others: readonly Part[]): { certain: Part[]; possible: Part[] } {
  const role = part.role && DEPENDS_ON[part.role];
  const candidates = role ? others.filter((other) => other.role === role || other.role === null) : [];
  if (part.upstream === null) return { certain: [], possible: candidates };
  const reached = (verdict: string): Part[] =>
    (part.upstream ?? []).flatMap((address) =>
      candidates.filter((other) => leadsTo(host, part.service, address, other.service) === verdict),
    );
  return { certain: reached('yes'), possible: [...new Set(reached('maybe'))] };
}
