import { localClock } from '../api/local-time.ts';
import { useLive } from './live.tsx';

/** Warns that the data may be stale while the event stream is disconnected. */
export function LiveBanner() {
  const live = useLive();
  if (live.kind !== 'lost') return null;
  return (
    <div role="alert" className="live-banner">
      Connection lost at {localClock(live.since)}. The data shown may be out of date, and actions are disabled.
      Reconnecting…
    </div>
  );
}
