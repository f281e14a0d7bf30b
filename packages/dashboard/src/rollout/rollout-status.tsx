import { rolloutStatusText, shortfallOf, type WithOutcome } from '@hoodcloud/contracts/http/view-text';
import { StatusMark } from '../components/status-mark.tsx';

/** A completed rollout or group is green only if it has succeeded. */
export function RolloutStatus({ rollout }: { readonly rollout: WithOutcome }) {
  return <StatusMark status={shortfallOf(rollout) ? 'warning' : rollout.status} text={rolloutStatusText(rollout)} />;
}
