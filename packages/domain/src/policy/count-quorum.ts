import type { QuorumFacts, QuorumRule, Voter } from './quorum-facts.ts';

/** What a node's agent last read from its chain. Powers are decimal text, because they can exceed 2^53. */
export interface PowerReport {
  readonly own: string;
  readonly total: string;
  /** By key, the power that the latest commits lack. */
  readonly absent: Readonly<Record<string, string>>;
  /** When it was received, in epoch milliseconds. */
  readonly at: number;
}

/** A node of the fleet that may vote. */
export interface VotingNode {
  readonly id: string;
  readonly name: string;
  readonly nodeType: string;
  readonly key: string | null;
  readonly report: PowerReport | null;
  /** Its power by its label or its metrics. */
  readonly configured: bigint | null;
  /** The chain's total by its metrics. */
  readonly metricTotal: Total | null;
  readonly isInFlight: boolean;
  readonly isUnavailable: boolean;
  readonly isDown: boolean;
  /** For how long it had had no new block at its last heartbeat, in milliseconds. */
  readonly stillMs: number;
}

type Total = Pick<PowerReport, 'total' | 'at'>;

export interface CountedChain extends QuorumRule {
  readonly chain: string;
  /** For how long the chain has made no block, in milliseconds. */
  readonly stillMs: number;
  readonly maxBlockIntervalMs: number | null;
}

/** An older report says nothing about who is online. */
const FRESH_MS = 60_000;
/** A report that is this much older than the newest is from a node that has stopped reporting. */
const SAME_TIME_MS = 10_000;
/** For a CometBFT chain whose profile names no longest pause. */
const HALTED_AFTER_MS = 60_000;

/** Counts a chain's offline voting power. Each key counts once, however many nodes have it. */
export function countQuorum(counted: CountedChain, members: readonly VotingNode[], now: number): QuorumFacts {
  const { stillMs, maxBlockIntervalMs, ...rule } = counted;
  const nodes = fromOneSource(members, rule);
  const reports = nodes.flatMap(({ report }) => (report && report.total !== '0' ? [report] : []));
  const pauseMs = maxBlockIntervalMs ?? (reports.length > 0 ? HALTED_AFTER_MS : Number.POSITIVE_INFINITY);
  const absent = absentPower(
    nodes.filter((node) => node.stillMs <= pauseMs),
    now,
  );
  const byKey = new Map<string, VotingNode[]>();
  for (const node of nodes) byKey.set(node.key ?? node.id, [...(byKey.get(node.key ?? node.id) ?? []), node]);

  const voters = new Map<string, Voter>();
  let [down, ours] = [0n, 0n];
  for (const [key, holders] of byKey) {
    const power = powerOfKey(holders);
    const isCounted = isOffline(key, holders, absent, now);
    ours += power ?? 0n;
    if (isCounted) down += power ?? 0n;
    for (const node of holders) {
      // After an outage of the control plane the chain's height is old too, so the node must confirm the halt.
      voters.set(node.id, { key, power, isCounted, isHalted: Math.min(stillMs, node.stillMs) > pauseMs });
    }
  }
  const offline = nodes.filter(({ id }) => voters.get(id)?.isCounted);
  const withPower = offline.filter(({ id }) => voters.get(id)?.power);
  const totals = reports.length > 0 ? reports : nodes.flatMap(({ metricTotal }) => metricTotal ?? []);
  return {
    ...rule,
    total: medianOf(totals) ?? (ours || null),
    down,
    others: [...(absent ?? [])].reduce((sum, [key, power]) => (byKey.has(key) ? sum : sum + power), 0n),
    names: withPower.map(({ name }) => name),
    inFlight: withPower.filter(({ isInFlight }) => isInFlight).map(({ name }) => name),
    unknown: offline
      .filter(({ id, nodeType }) => voters.get(id)?.power === null && rule.nodeTypes.includes(nodeType))
      .map(({ name }) => name),
    voters,
  };
}

/** A label may be in any unit and names no key, so labels and metrics are never added to what the chain says. */
function fromOneSource(nodes: readonly VotingNode[], { byDefault }: QuorumRule): readonly VotingNode[] {
  if (byDefault) return nodes.map((node) => ({ ...node, configured: null }));
  const isMixed = nodes.some(({ report, configured }) => report === null && configured);
  return isMixed ? nodes.map((node) => ({ ...node, key: null, report: null })) : nodes;
}

function powerOfKey(holders: readonly VotingNode[]): bigint | null {
  const [newest] = holders.flatMap(({ report }) => report ?? []).sort((one, other) => other.at - one.at);
  return newest ? BigInt(newest.own) : (holders[0]?.configured ?? null);
}

/** The commits decide, since an unhealthy node may still sign, and so may a standby that we do not know. */
function isOffline(
  key: string,
  holders: readonly VotingNode[],
  absent: ReadonlyMap<string, bigint> | null,
  now: number,
): boolean {
  if (holders.some(({ isInFlight }) => isInFlight) || absent?.has(key)) return true;
  if (absent === null) return holders.every(({ isUnavailable }) => isUnavailable);
  // Commits show a crash only some blocks later.
  return holders.every(({ isDown }) => isDown) && holders.some(({ report }) => report && now - report.at <= FRESH_MS);
}

/** What any current report calls absent, so that one wrong node cannot open the guard. Null without such a report. */
function absentPower(nodes: readonly VotingNode[], now: number): Map<string, bigint> | null {
  const fresh = nodes.flatMap(({ key, report }) => (key && report && now - report.at <= FRESH_MS ? [report] : []));
  const entries = newestOf(fresh).flatMap(({ absent }) => Object.entries(absent));
  return fresh.length === 0 ? null : new Map(entries.map(([key, power]) => [key, BigInt(power)]));
}

/** The lower median, so that one wrong node cannot open the guard. */
function medianOf(reports: readonly Total[]): bigint | null {
  const totals = newestOf(reports).map(({ total }) => BigInt(total));
  return totals.sort((one, other) => Number(one - other))[Math.floor((totals.length - 1) / 2)] ?? null;
}

function newestOf<Report extends Total>(reports: readonly Report[]): Report[] {
  const newest = reports.reduce((most, { at }) => Math.max(most, at), 0);
  return reports.filter(({ at }) => newest - at <= SAME_TIME_MS);
}
