import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { RESULTS, type Verdict } from './verdict.ts';

const COLUMNS = ['run', 'package', 'result', 'scenario', 'release', 'faults'];

export interface Result extends Verdict {
  readonly run: string;
  /** The start of its checksum. */
  readonly package: string;
}

/** One line for each run. A campaign needs no more than these to go on, also on another machine or after a fix. */
export class Results {
  readonly #file: string;
  readonly #byRun = new Map<string, Result>();

  /** @throws Error that names a line which is no result */
  constructor(file: string) {
    this.#file = file;
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
    for (const [index, line] of lines.map((one) => one.trim()).entries()) {
      if (line === '' || line === COLUMNS.join('\t')) continue;
      const [run, checksum, word, scenario, release, faults] = line.split('\t');
      const result = RESULTS.find((one) => one === word);
      if (!run || !checksum || !result || !scenario || (release !== 'met' && release !== 'missed'))
        throw new Error(`${file}, line ${index + 1}: expected ${COLUMNS.join(', ')}, separated by tabs.`);
      const verdict = { result, scenario, missedRelease: release === 'missed', faults: faults?.split(',') ?? [] };
      this.#byRun.set(run, { ...verdict, run, package: checksum, lines: [] });
    }
  }

  get all(): Result[] {
    return [...this.#byRun.values()];
  }

  /** It replaces an earlier verdict of the same run. */
  record(result: Result): void {
    this.#byRun.set(result.run, result);
    const rows = this.all.map((one) => [
      one.run,
      one.package,
      one.result,
      one.scenario,
      one.missedRelease ? 'missed' : 'met',
      one.faults.join(),
    ]);
    writeFileSync(`${this.#file}.new`, [COLUMNS, ...rows].map((row) => `${row.join('\t').trim()}\n`).join(''));
    renameSync(`${this.#file}.new`, this.#file);
  }
}
