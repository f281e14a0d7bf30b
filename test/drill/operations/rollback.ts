import { FIRST } from '../lab/runtimes.ts';
import { PASSING_RELEASES } from '../run/releases.ts';
import type { Operation } from '../run/scenario.ts';

export const operation: Operation = {
  releases: PASSING_RELEASES,
  async perform(run, kind, reach) {
    await run.type([...(await run.release('v1.0.1', kind)), '--batch-size', '2'], {
      goal: run.goal({ release: 'v1.0.1' }),
    });
    await run.needs(
      'a node to roll back',
      ({ nodes }) => Object.values(nodes).some(({ release }) => release === 'v1.0.1'),
      20,
    );
    await reach('before');
    run.declare('going-back');
    const risk = kind === 'migrates-one-way' ? ['--acknowledge-state-risk'] : [];
    await run.type(['hoodctl', 'rollout', 'rollback', 'latest', '--reason', 'a drill', ...risk, '--watch'], {
      goal: run.goal({ release: FIRST.Release }),
    });
  },
};
