import { setTimeout as sleep } from 'node:timers/promises';
import { type CliAnswer, Hoodctl } from '../e2e/stack/hoodctl.ts';

const ATTEMPTS = 30;
const PAUSE_MS = 2000;

/**
 * Runs the hoodctl of a release, one command at a time, and retries on 503. The dev role has every role in one process, so
 * on a busy machine it sheds requests.
 */
export class PatientHoodctl extends Hoodctl {
  #queue: Promise<unknown> = Promise.resolve();

  override run(...words: string[]): Promise<CliAnswer> {
    const answer = this.#queue.then(async () => {
      for (let attempt = 1; ; attempt += 1) {
        const result = await super.run(...words);
        if (attempt === ATTEMPTS || !result.stderr.includes('Next: try again in some seconds')) return result;
        await sleep(PAUSE_MS);
      }
    });
    this.#queue = Promise.allSettled([answer]);
    return answer;
  }

  override async get<Answer>(path: string): Promise<Answer> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await super.get<Answer>(path);
      } catch (error) {
        if (attempt === ATTEMPTS || !String(error).includes(' answers 503')) throw error;
        await sleep(PAUSE_MS);
      }
    }
  }
}
