import { FORKD_ON_HOST, setPauseAfter } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { PATCH_RELEASES } from '../run/releases.ts';
import type { Operation } from '../run/scenario.ts';

/** The chain halts and a fix arrives. The other operators stop their nodes meanwhile, and take two minutes. */
export const operation: Operation = {
  releases: PATCH_RELEASES,
  async perform(run, kind, reach) {
    const others = (verb: string): Promise<string[]> =>
      Promise.all(run.fleet.others.map((host) => host.must('systemctl', verb, FORKD_ON_HOST.unit)));
    const upgrade = await run.release('v1.0.1', kind);
    run.note('the chain halts');
    const ends = [run.declare('impaired'), run.declare('disturbed')];
    await Promise.all(run.fleet.others.map((host) => setPauseAfter(host, 0)));
    await run.wait(30);
    await reach('before');
    const restartOthers = async (): Promise<void> => {
      await run.sees(60, ({ nodes }) => Object.values(nodes).some(({ release }) => release === 'v1.0.1'));
      await others('stop');
      await run.wait(120);
      await Promise.all(run.fleet.others.map((host) => setPauseAfter(host, null)));
      await others('start');
      run.note('the other operators have restarted the chain');
      for (const end of ends) end();
    };
    await Promise.all([
      run.type([...upgrade, '--force-continue'], { goal: run.goal({ release: 'v1.0.1' }) }),
      restartOthers(),
    ]);
  },
};
