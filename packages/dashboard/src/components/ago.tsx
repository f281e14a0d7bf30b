import { renderAge } from '@hoodcloud/domain/time/duration-text';
import { localTime } from '../api/local-time.ts';
import { useNow } from './use-now.ts';

/** How long ago something happened, with the exact time as a tooltip. */
export function Ago({ at }: { readonly at: string | null }) {
  const now = useNow();
  if (at === null) return <>–</>;
  return (
    <time dateTime={at} title={localTime(at)}>
      {renderAge(at, now)}
    </time>
  );
}
