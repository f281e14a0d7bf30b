import type { EventView } from '@hoodcloud/contracts/http/events';
import type { RolloutNodeLogs } from '@hoodcloud/contracts/http/rollout-node-views';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { CommandIo } from '../command/command-io.ts';
import { renderEvent } from '../output/event-text.ts';
import { renderProgressLine } from './progress-line.ts';
import type { WatchEnd } from './rollout-outcome.ts';
import type { SeenRollout } from './rollout-reader.ts';

/** Displays a watched rollout. */
export interface RolloutWatchView {
  look(seen: SeenRollout): void;
  event(event: EventView): void;
  logs(logs: RolloutNodeLogs): void;
  /** Reports that the server is temporarily unreachable. */
  trouble(text: string): void;
  end(end: WatchEnd): void;
}

/** Without a terminal, a progress line every five seconds is enough to show activity. */
const LINE_EVERY_MS = 5000;

/** The closing lines of a watch. */
export function endLines({ cost, sentence, next }: WatchEnd): string {
  return [...(cost ? [cost] : []), sentence, ...(next ? [`Next: ${next}`] : [])]
    .map((line) => `${oneLine(line)}\n`)
    .join('');
}

export function logLines({ node_name, lines }: RolloutNodeLogs): string {
  const head = `         Last log lines of the version that failed on ${node_name}:`;
  return [head, ...lines.map((line) => `         │ ${line}`)].map((line) => `${oneLine(line)}\n`).join('');
}

/** Line output for logs and pipes: every event, and periodic progress. */
export class LinesView implements RolloutWatchView {
  readonly #io: CommandIo;
  #last = { text: '', at: 0 };

  constructor(io: CommandIo) {
    this.#io = io;
  }

  look({ rollout, nodes }: SeenRollout): void {
    this.#progress(renderProgressLine(rollout, nodes));
  }

  event(event: EventView): void {
    this.#io.print(`${renderEvent(event, this.#io.context.timeZone)}\n`);
  }

  logs(logs: RolloutNodeLogs): void {
    this.#io.context.out.write(logLines(logs));
  }

  trouble(text: string): void {
    this.#progress(text);
  }

  end(end: WatchEnd): void {
    this.#io.print(endLines(end));
  }

  #progress(text: string): void {
    const now = this.#io.context.now().getTime();
    if (text === this.#last.text || now - this.#last.at < LINE_EVERY_MS) return;
    this.#last = { text, at: now };
    this.#io.context.out.write(`         · ${this.#io.localTimes(oneLine(text))}\n`);
  }
}

/** JSON and YAML output: one object per changed poll, event and log, and one at the end. */
export class ObjectsView implements RolloutWatchView {
  readonly #io: CommandIo;
  #last = '';

  constructor(io: CommandIo) {
    this.#io = io;
  }

  look({ rollout }: SeenRollout): void {
    const text = JSON.stringify(rollout);
    if (text === this.#last) return;
    this.#last = text;
    this.#io.report({ type: 'rollout', rollout });
  }

  event(event: EventView): void {
    this.#io.report({ type: 'event', event });
  }

  logs(logs: RolloutNodeLogs): void {
    this.#io.report({ type: 'logs', logs });
  }

  trouble(text: string): void {
    this.#io.report({ type: 'trouble', sentence: text });
  }

  end({ exitCode, sentence, next }: WatchEnd): void {
    this.#io.report({ type: 'end', exit_code: exitCode, sentence, next });
  }
}
