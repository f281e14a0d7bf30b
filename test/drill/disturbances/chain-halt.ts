import { FORKD_ON_HOST, setPauseAfter } from '@hoodcloud/testkit/chains/sdk-chain-host';
import type { Disturbance } from '../run/scenario.ts';

/** The other validators vote against every block, and their operators then stop them. Somebody must be paged. */
export const disturbance: Disturbance = {
  moments: ['armed', 'swap', 'check'],
  hits: ['chain'],
  circumstances: ['impaired'],
  seconds: 75,
  async begin(run) {
    const { others } = run.fleet;
    const all = (verb: string): Promise<string[]> =>
      Promise.all(others.map((host) => host.must('systemctl', verb, FORKD_ON_HOST.unit)));
    await Promise.all(others.map((host) => setPauseAfter(host, 0)));
    await run.wait(75);
    await all('stop');
    return async () => {
      await Promise.all(others.map((host) => setPauseAfter(host, null)));
      await all('start');
    };
  },
};
