/** A channel that receives critical incidents. */
export interface PagingChannel {
  /** Null for every chain. */
  readonly chains: readonly string[] | null;
  readonly isFailing: boolean;
  /** The age of the oldest event that it has not dealt with; 0 if there is none. */
  readonly lagMs: number;
}

/** A loop without which an incident would not be opened or published. */
interface PagingLoop {
  readonly name: string;
  readonly intervalMs: number;
  /** Null if it has never succeeded. */
  readonly sinceSuccessMs: number | null;
}

export interface PagingFacts {
  /** The chains that have nodes. */
  readonly chains: readonly string[];
  readonly channels: readonly PagingChannel[];
  readonly loops: readonly PagingLoop[];
  /** False during and shortly after an outage of the gateway, when a dead host would not be noticed. */
  readonly hearsAgents: boolean;
}

/** Longer than a rate limit's window, a change of leader or a loop's backoff. */
const MOST_DELAY_MS = 120_000;

const delivers = ({ isFailing, lagMs }: PagingChannel): boolean => !isFailing && lagMs <= MOST_DELAY_MS;

/** Whether a critical incident of the chain would reach anyone. One channel that delivers is enough. */
export function coverageOf(channels: readonly PagingChannel[], chain: string): 'covered' | 'failing' | 'no_channel' {
  const own = channels.filter(({ chains }) => chains?.includes(chain) ?? true);
  if (own.length === 0) return 'no_channel';
  return own.some(delivers) ? 'covered' : 'failing';
}

/** Why the control plane could not page now; null if it could. Leaving some chains without a channel is a choice. */
export function whyCannotPage({ chains, channels, loops, hearsAgents }: PagingFacts): string | null {
  const late = loops.filter(({ intervalMs, sinceSuccessMs: ms }) => ms === null || ms > intervalMs + MOST_DELAY_MS);
  if (late.length > 0) return `these loops have not succeeded recently: ${late.map(({ name }) => name).join(', ')}`;
  if (!hearsAgents) return 'no gateway is up, or the agents are still reconnecting';
  const failing = chains.find((chain) => coverageOf(channels, chain) === 'failing');
  if (failing !== undefined) return `every notification channel of ${failing} is failing or behind`;
  const isHeard =
    chains.length === 0 ? channels.some(delivers) : chains.some((chain) => coverageOf(channels, chain) === 'covered');
  return isHeard ? null : 'no working notification channel receives critical incidents';
}
