import { expect, it } from 'vitest';
import { runWith } from '../testing/cli-run.ts';
import { rolloutView } from '../testing/sample-views.ts';

const rollout = rolloutView({ status: 'rolled_back', direction: 'rollback' });
const node = { node_name: 'val-1', to_version: 'v1', data_risk: 'none', message: 'The data is kept.' };
const refusal = { code: 'backup_gone', message: 'the backup is missing', nodes: [node] };

function rollBack(refusals: object[], ...flags: string[]) {
  const host_checks = { passed: 1 - refusals.length, refusals, notes: [], unchecked: [] };
  const components = [{ batch_size: 1, nodes: [node], hooks: [], recovery_plan: null, warnings: [], host_checks }];
  return runWith(
    ({ path }) => ({ body: path.includes('/rollback-plan') ? { components } : rollout }),
    'rollout',
    'rollback',
    rollout.id,
    ...flags,
  );
}

it('fails a dry run that a host would refuse, but does not hold back the rollback itself', async () => {
  expect(await rollBack([], '--dry-run')).toMatchObject({ code: 0, out: expect.stringContaining('1 passed') });
  expect(await rollBack([refusal], '--dry-run')).toMatchObject({
    code: 1,
    out: expect.stringContaining('Would refuse: val-1: the backup is missing'),
  });
  expect(await rollBack([refusal])).toMatchObject({ code: 0 });
});
