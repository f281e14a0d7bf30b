import { oneLine } from '@hoodcloud/domain/text/printable';
import type { CommandIo } from '../command/command-io.ts';

const REDRAW_MS = 100;
const LINE_EVERY_MS = 5000;

const megabytes = (bytes: number): string => (bytes / 2 ** 20).toFixed(1);

/** Shows one download: as a line that is redrawn on a terminal, and otherwise as a line or object every few seconds. */
export class DownloadProgress {
  readonly #io: CommandIo;
  readonly #name: string;
  readonly #redraws: boolean;
  #shownAt = Number.NEGATIVE_INFINITY;

  constructor(io: CommandIo, name: string) {
    this.#io = io;
    this.#name = name;
    this.#redraws = io.terminal !== null && io.context.err.isTTY === true;
  }

  update(received: number, total: number | null): void {
    const now = performance.now();
    if (received !== total && now - this.#shownAt < (this.#redraws ? REDRAW_MS : LINE_EVERY_MS)) return;
    this.#shownAt = now;
    const share = total === null ? '' : ` of ${megabytes(total)}`;
    const percent = total === null ? '' : ` (${Math.floor((100 * received) / total)} %)`;
    const text = oneLine(`${megabytes(received)}${share} MB${percent} ${this.#name}`);
    const { err } = this.#io.context;
    // A line that wraps cannot be redrawn.
    if (this.#redraws) err.write(`\r\x1b[K  ${text.slice(0, (err.columns || 80) - 3)}`);
    else this.#io.remark(`  ${text}`);
    this.#io.report({ type: 'download', file: this.#name, received_bytes: received, total_bytes: total });
  }

  end(): void {
    if (this.#redraws) this.#io.context.err.write('\n');
  }
}
