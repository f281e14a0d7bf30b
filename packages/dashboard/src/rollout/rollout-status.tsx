import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import { rolloutStatusText, shortfallOf } from '@hoodcloud/contracts/http/view-text';
import { StatusMark } from '../components/status-mark.tsx';

/** A completed rollout is green only if it has succeeded. */
export function RolloutStatus({ rollout }: { readonly rollout: RolloutView }) {
  return <StatusMark status={shortfallOf(rollout) ? 'warning' : rollout.status} text={rolloutStatusText(rollout)} />;
}
