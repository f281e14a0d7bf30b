import type { ComponentReport } from '@hoodcloud/contracts/wire/agent-v1';
import type { PowerReport } from '@hoodcloud/domain/policy/count-quorum';

/** Limits on what one agent can have stored. */
const [MAX_ABSENT, MAX_KEY_LENGTH] = [1_000, 100];

export interface VotingReading {
  /** Null if the node has no voting power. */
  readonly key: string | null;
  readonly report: PowerReport;
}

/** What a heartbeat says of the chain's validator set and commits; null if nothing. */
export function votingOf(components: readonly ComponentReport[], at: number): VotingReading | null {
  const reports = components.flatMap(({ signing }) => (signing?.power ? [signing] : []));
  const { power, keys } = reports.find((one) => one.power?.own) ?? reports[0] ?? {};
  if (power === undefined || keys === undefined) return null;
  const absent = Object.entries(power.absent)
    .slice(0, MAX_ABSENT)
    .map(([key, votes]) => [key.slice(0, MAX_KEY_LENGTH), `${votes}`]);
  return {
    key: power.own > 0n ? keys.identity.slice(0, MAX_KEY_LENGTH) : null,
    report: { own: `${power.own}`, total: `${power.total}`, absent: Object.fromEntries(absent), at },
  };
}
