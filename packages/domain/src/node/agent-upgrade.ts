export const OPEN_AGENT_UPGRADES = ['waiting', 'upgrading', 'verifying', 'rolling_back'] as const;
export const AGENT_UPGRADE_STATUSES = [...OPEN_AGENT_UPGRADES, 'upgraded', 'skipped', 'manual', 'failed'] as const;
export type AgentUpgradeStatus = (typeof AGENT_UPGRADE_STATUSES)[number];

export function isAgentUpgradeOpen(status: AgentUpgradeStatus): boolean {
  return OPEN_AGENT_UPGRADES.some((open) => open === status);
}

const FORK_MARGIN_MS = 3_600_000;
/** The margin while the block rate is unknown. */
const FORK_MARGIN_BLOCKS = 10_000;
/** Longer than an agent's longest delay before it reconnects to a server that was just upgraded. */
const OFFLINE_PATIENCE_MS = 90_000;
const VERIFY_WITHIN_MS = 180_000;
const STEADY_MS = { canary: 30_000, other: 10_000 } as const;
const MOST_AT_ONCE = 50;

/** One of the nodes that an agent serves. */
export interface ServedNode {
  readonly id: string;
  readonly name: string;
  readonly chain: string;
  /** Of the agent's binary; null if that agent cannot be upgraded from the control plane. */
  readonly checksum: string | null;
  readonly online: boolean;
  /** From the start of its open session to its last heartbeat; 0 without a session. */
  readonly reportingMs: number;
  readonly healthy: boolean;
  /** A rollout is upgrading or staging it. */
  readonly busy: boolean;
  readonly armed: boolean;
  readonly held: boolean;
  readonly observeOnly: boolean;
}

/** Distances are negative once the fork has passed, and null if unknown. */
export interface ForkDistance {
  readonly chain: string;
  readonly ms: number | null;
  readonly blocks: number | null;
}

export interface AgentUpgradeStep {
  readonly status: AgentUpgradeStatus;
  readonly message: string;
}

/** Why the agent of these nodes may not be replaced now; null if it may. */
export function agentUpgradeObstacle(
  nodes: readonly ServedNode[],
  forks: readonly ForkDistance[],
  waitedMs: number,
): AgentUpgradeStep | null {
  const forking = nodes.find((node) => isNearFork(node, forks));
  if (forking) return { status: 'skipped', message: `${forking.name} is close to a fork. Try again after it.` };
  const held = nodes.find((node) => node.held);
  if (held) return { status: 'skipped', message: `${held.name} is on hold.` };
  const isOffline = !nodes.some((node) => node.online);
  const busy = nodes.find((node) => node.busy);
  if (busy && !isOffline) return { status: 'waiting', message: `A rollout is working on ${busy.name}.` };
  if (nodes.some((node) => node.observeOnly)) return { status: 'manual', message: 'The agent only observes.' };
  if (nodes.every((node) => node.checksum === null)) {
    return { status: 'manual', message: 'This agent cannot be upgraded from the server.' };
  }
  if (!isOffline) return null;
  return { status: waitedMs < OFFLINE_PATIENCE_MS ? 'waiting' : 'skipped', message: 'The agent is offline.' };
}

function isNearFork({ chain, armed }: ServedNode, forks: readonly ForkDistance[]): boolean {
  const own = forks.filter((fork) => fork.chain === chain);
  // An armed node may swap at any moment, unless its height is known to be far away.
  if (armed && !own.some(({ ms, blocks }) => (blocks ?? 0) > 0 && (ms ?? 0) > 0)) return true;
  return own.some(({ ms, blocks }) =>
    ms === null ? Math.abs(blocks ?? 0) < FORK_MARGIN_BLOCKS : Math.abs(ms) < FORK_MARGIN_MS,
  );
}

/** How many more hosts of one platform may start: a canary, then twice as many as have succeeded. */
export function agentUpgradeSlots(statuses: readonly AgentUpgradeStatus[]): number {
  const upgraded = statuses.filter((status) => status === 'upgraded').length;
  const running = statuses.filter((status) => status !== 'waiting' && isAgentUpgradeOpen(status)).length;
  return Math.min(MOST_AT_ONCE, Math.max(1, 2 * upgraded)) - running;
}

export interface NewAgentFacts {
  readonly baseline: readonly Pick<ServedNode, 'id' | 'healthy'>[];
  /** By ID. A node that was removed meanwhile is missing. */
  readonly nodes: ReadonlyMap<string, ServedNode>;
  readonly checksum: string;
  readonly isCanary: boolean;
  readonly waitedMs: number;
}

/** A new agent must report steadily on every node that the old one served, and find the healthy ones healthy. */
export function judgeNewAgent({ baseline, nodes, checksum, isCanary, waitedMs }: NewAgentFacts): AgentUpgradeStep {
  const steadyMs = STEADY_MS[isCanary ? 'canary' : 'other'];
  const [doubt] = baseline.flatMap((before) => {
    const node = nodes.get(before.id);
    if (node === undefined) return [];
    if (!node.online || node.checksum !== checksum || node.reportingMs < steadyMs) {
      return `The new agent has yet to report on ${node.name} for ${steadyMs / 1000} s without a break.`;
    }
    return before.healthy && !node.healthy && !node.busy ? `${node.name} is no longer reported as healthy.` : [];
  });
  if (doubt === undefined) return { status: 'upgraded', message: '' };
  return { status: waitedMs < VERIFY_WITHIN_MS ? 'verifying' : 'rolling_back', message: doubt };
}
