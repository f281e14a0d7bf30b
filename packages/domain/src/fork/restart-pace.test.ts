import fc from 'fast-check';
import { expect, it } from 'vitest';
import { goalToSend, isRestarting, pacedGoal, type StagedRollout, type StagedRow } from './staging.ts';

const RUNNING: StagedRollout = { status: 'running', direction: 'upgrade', stage: true, activatesOnHost: true };
const WAITING: StagedRow = {
  ...{ status: 'pending', stageGoal: null, stageState: null, stageChangedAt: 0 },
  ...{ hasOpenCommand: false, online: true, mayArm: true },
};

/** One pass of the staging loop. */
function send(rollout: StagedRollout, rows: StagedRow[]): void {
  for (const [index, row] of rows.entries()) {
    const due = goalToSend(rollout, row, 0);
    const goal = due && pacedGoal(due, row, rows.some(isRestarting));
    if (goal) rows[index] = { ...row, stageGoal: goal, stageState: row.stageState ?? 'staging', hasOpenCommand: true };
  }
}

function answer(rows: StagedRow[], index: number): void {
  const row = rows[index];
  if (row?.hasOpenCommand) rows[index] = { ...row, stageState: row.stageGoal, hasOpenCommand: false };
}

it('restarts one node at a time, in whatever order agents answer, and disarms all at once', () => {
  const property = fc.property(fc.array(fc.nat(3), { maxLength: 30 }), fc.boolean(), (order, canceled) => {
    const rows = [WAITING, WAITING, WAITING, WAITING];
    const run = (rollout: StagedRollout, answers: readonly number[]) => {
      for (const index of answers) {
        send(rollout, rows);
        expect(rows.filter(isRestarting).length).toBeLessThanOrEqual(1);
        if (rollout.status === 'canceled') expect(rows.map((row) => row.stageGoal)).not.toContain('armed');
        answer(rows, index);
      }
    };
    send(RUNNING, rows);
    run(RUNNING, order);
    run(canceled ? { ...RUNNING, status: 'canceled' } : RUNNING, Array(6).fill([0, 1, 2, 3]).flat());
    expect(rows.map((row) => row.stageState)).toEqual(Array(4).fill(canceled ? 'unstaged' : 'armed'));
  });
  fc.assert(property, { seed: 20, numRuns: 50 });
});

it('does not wait for an offline agent', () => {
  expect(isRestarting({ stageGoal: 'unstaged', stageState: 'armed', hasOpenCommand: true, online: false })).toBe(false);
});
