/** A TLS connect costs the gateway 2-3 ms of CPU, so reconnects are spread out: 10,000 agents in 60 s. */
const RECONNECTS_PER_SECOND = 10_000 / 60;
/** Even a small fleet gets some jitter. */
const SHORTEST_MS = 1_000;
const LONGEST_MS = 10 * 60_000;

/** The window in which a disconnected agent picks a random time to reconnect. It grows with the fleet. */
export function reconnectWindowMs(agents: number): number {
  const window = Math.ceil((agents / RECONNECTS_PER_SECOND) * 1000);
  return Math.min(LONGEST_MS, Math.max(SHORTEST_MS, window));
}
