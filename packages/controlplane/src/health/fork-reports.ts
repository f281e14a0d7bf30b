import type { ForkSchedule, KnownFork as WireFork } from '@hoodcloud/contracts/wire/agent-v1';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { oneLine } from '@hoodcloud/domain/text/printable';
import {
  FAR_FUTURE,
  FORK_LAYERS,
  type ForkAnswer,
  type ForkLayer,
  type KnownFork,
  MAX_FORK_PARAMETERS,
} from '@hoodcloud/domain/timed-fork/fork-schedule';

/** The `fork_schedule` column of a component. */
export interface StoredForkReport {
  readonly layer: ForkLayer;
  readonly answer: ForkAnswer;
}

/** What an agent says of a client's forks, cut to size. Its names end up in notifications, so they are single words. */
export function storedForkReport(report: ForkSchedule | undefined): StoredForkReport | null {
  const layer = FORK_LAYERS.find((one) => one === report?.layer);
  if (report === undefined || layer === undefined) return null;
  const { current, next, unknown } = report;
  if (unknown !== '' || current === undefined || current.timeMs >= FAR_FUTURE) {
    return { layer, answer: { unknown: oneLine(maskUrls(unknown.slice(0, 300))) || 'gave no fork schedule' } };
  }
  return { layer, answer: { current: forkOf(current), next: next && next.timeMs < FAR_FUTURE ? forkOf(next) : null } };
}

function forkOf({ timeMs, id, name, parameters }: WireFork): KnownFork {
  const fields = Object.entries(parameters).slice(0, MAX_FORK_PARAMETERS);
  return {
    at: Number(timeMs),
    id: word(id),
    name: word(name),
    parameters: Object.fromEntries(fields.map(([field, digest]) => [word(field), word(digest)])),
  };
}

function word(text: string): string {
  return text.slice(0, 50).replace(/[^\w-]/g, '_');
}
