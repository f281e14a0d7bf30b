import type { ForkAnswer, ForkLayer, ForkSchedule, KnownFork } from './fork-schedule.ts';

/** Why a node is not ready for a fork, worst first. `unknown` means that there is no telling. */
export const FORK_GAPS = ['missed', 'unaware', 'differs', 'unknown'] as const;
export type ForkGap = (typeof FORK_GAPS)[number];

/** One Ethereum client of one node. */
export interface ForkClient {
  readonly nodeId: string;
  readonly nodeName: string;
  readonly binary: string;
  readonly layer: ForkLayer;
  readonly answer: ForkAnswer;
}

/** A node that does not know a fork or, after its time, does not follow it. */
export interface UnreadyNode {
  readonly nodeId: string;
  readonly nodeName: string;
  readonly status: ForkGap;
  /** A clause for each client that is not ready, such as `geth does not know it`. */
  readonly reason: string;
}

export interface StandingInput {
  /** The fork's time, in epoch milliseconds like `now`. */
  readonly at: number;
  readonly now: number;
  readonly clients: readonly ForkClient[];
  /** Its time passed long enough ago for every node to have seen a block and to have been asked. */
  readonly isOverdue: boolean;
  /** The fork was in the calendar and not done, so a head before it is no node that is merely catching up. */
  readonly wasOpen: boolean;
  /** The nodes that were found to have missed it. */
  readonly missed: ReadonlySet<string>;
}

interface Gap {
  readonly status: ForkGap;
  readonly why: string;
}

/** What the clients of one layer say of the fork. */
interface LayerView {
  /** The version of the fork that most of them have; null if there is a tie, or none has it. */
  readonly agreed: KnownFork | null;
  readonly versions: readonly KnownFork[];
  readonly hasActivated: boolean;
}

export function scheduleOf({ answer }: ForkClient): ForkSchedule | null {
  return 'unknown' in answer ? null : answer;
}

/** The client's current or next fork, if it has this time. */
export function forkAt(client: ForkClient, at: number): KnownFork | null {
  const schedule = scheduleOf(client);
  return [schedule?.current, schedule?.next].find((fork) => fork?.at === at) ?? null;
}

/** The nodes that are not ready, worst first. A node is as ready as the worst of its clients. */
export function unreadyNodes(input: StandingInput): UnreadyNode[] {
  const layers = { execution: layerView(input, 'execution'), consensus: layerView(input, 'consensus') };
  const nodes = new Map<string, UnreadyNode>();
  for (const client of input.clients.toSorted((a, b) => compare(a.binary, b.binary))) {
    const { nodeId, nodeName, binary, layer, answer } = client;
    const gap =
      'unknown' in answer ? silence(client, answer.unknown, input) : gapOf(client, answer, layers[layer], input);
    if (gap === null) continue;
    const other = nodes.get(nodeId);
    const status = other && rank(other) < rank(gap) ? other.status : gap.status;
    const reason = `${other ? `${other.reason}; ` : ''}${binary} ${gap.why}`;
    nodes.set(nodeId, { nodeId, nodeName, status, reason });
  }
  return [...nodes.values()].sort((a, b) => rank(a) - rank(b) || compare(a.nodeName, b.nodeName));
}

function layerView({ clients, at }: StandingInput, layer: ForkLayer): LayerView {
  const ofLayer = clients.filter((client) => client.layer === layer);
  const votes = new Map<string, { readonly fork: KnownFork; readonly nodes: Set<string> }>();
  for (const client of ofLayer) {
    const fork = forkAt(client, at);
    if (fork === null) continue;
    const key = JSON.stringify([fork.id, Object.entries(fork.parameters).sort()]);
    votes.set(key, { fork, nodes: (votes.get(key)?.nodes ?? new Set<string>()).add(client.nodeId) });
  }
  const ranked = [...votes.values()].sort((a, b) => b.nodes.size - a.nodes.size);
  const [first, second] = ranked;
  return {
    agreed: first !== undefined && first.nodes.size !== second?.nodes.size ? first.fork : null,
    versions: ranked.map(({ fork }) => fork),
    hasActivated: ofLayer.some((client) => scheduleOf(client)?.current.at === at),
  };
}

/** Stopping a node that missed the fork, or losing sight of it, does not fix it. */
function silence({ nodeId }: ForkClient, why: string, { missed }: StandingInput): Gap {
  return { status: missed.has(nodeId) ? 'missed' : 'unknown', why };
}

function gapOf(
  client: ForkClient,
  { current, next }: ForkSchedule,
  layer: LayerView,
  input: StandingInput,
): Gap | null {
  const { at, now, isOverdue, wasOpen, missed } = input;
  const own = forkAt(client, at);
  const isPast = now >= at;
  const wrong = (before: ForkGap, why: string): Gap => ({
    status: isPast && (layer.hasActivated || isOverdue) ? 'missed' : before,
    why,
  });
  if (own !== null) {
    const fields = differingFields(own, layer.agreed === null ? layer.versions : [layer.agreed]);
    if (fields.length > 0) return wrong('differs', `differs from other nodes in ${fields.join(', ')}`);
    if (!isPast || own === current) return null;
    const why = 'knows it, but has no block after it';
    return wasOpen && isOverdue && layer.hasActivated ? { status: 'missed', why } : silence(client, why, input);
  }
  if (current.at > at) {
    // It has either passed a later fork too, or had this one at the wrong time.
    const isAstray = !isPast || (missed.has(client.nodeId) && layer.hasActivated);
    return isAstray ? wrong('differs', `forked at ${timeText(current.at)} instead`) : null;
  }
  // Clients may name different times for a fork that was active at genesis.
  if (isPast && current.id === layer.agreed?.id) return null;
  if (next === null) return wrong('unaware', isPast ? 'is still on the old rules' : 'does not know it');
  if (next.at <= now) return silence(client, `has no block after its fork of ${timeText(next.at)}`, input);
  return wrong('differs', `has its next fork at ${timeText(next.at)}`);
}

function differingFields(own: KnownFork, others: readonly KnownFork[]): string[] {
  const fields = others.flatMap(({ parameters }) =>
    Object.keys({ ...own.parameters, ...parameters }).filter((field) => own.parameters[field] !== parameters[field]),
  );
  if (fields.length === 0 && others.some(({ id }) => id !== own.id)) return ['its ID'];
  return [...new Set(fields)].sort();
}

export function timeText(at: number): string {
  return new Date(at).toISOString().replace('.000Z', 'Z');
}

function rank({ status }: { readonly status: ForkGap }): number {
  return FORK_GAPS.indexOf(status);
}

function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}
