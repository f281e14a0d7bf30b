import { RolloutLab } from '@hoodcloud/testkit/rollout-lab';
import { afterAll, beforeAll, expect, it } from 'vitest';

let lab: RolloutLab;
beforeAll(async () => {
  lab = await RolloutLab.open();
});
afterAll(() => lab.close());

it('continue-as-new handles a batch with more nodes than one evaluation returns', async () => {
  const { rolloutId } = await lab.scene(520, { strategy: 'all_at_once', skip_validation: true });
  await lab.start(rolloutId);
  const rollout = await lab.waitFor(
    'the end',
    async () => {
      const now = await lab.rollout(rolloutId);
      return now.status === 'running' ? null : now;
    },
    540_000,
  );
  expect(rollout).toMatchObject({ status: 'completed', succeeded_nodes: 520 });
  const { attempts } = await lab.db
    .selectFrom('rollout_nodes')
    .select((eb) => eb.fn.max('attempt_count').as('attempts'))
    .where('rollout_id', '=', rolloutId)
    .executeTakeFirstOrThrow();
  expect(attempts).toBe(1);
}, 560_000);
