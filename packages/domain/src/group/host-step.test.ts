import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type HostPart, nextHostStep } from './host-step.ts';

const UNSENT = { UPGRADE: 'unsent', COMPENSATE: 'unsent', CONFIRM: 'unsent' } as const;
const changed = (over: Partial<HostPart>): HostPart => ({
  commands: { ...UNSENT, UPGRADE: 'completed' },
  check: 'open',
  confirmationMayFail: false,
  migrates: false,
  ...over,
});

const FATES = ['good', 'good', 'good', 'refused', 'rolled_back', 'unanswered', 'unhealthy', 'hook_fails'] as const;

/** A component on a simulated host. */
class Program implements HostPart {
  commands: HostPart['commands'] = UNSENT;
  check: HostPart['check'] = 'unopened';
  isNew = false;
  readonly migrates = false;
  readonly confirmationMayFail: boolean;
  readonly fate: (typeof FATES)[number];

  constructor(fate: (typeof FATES)[number]) {
    this.fate = fate;
    this.confirmationMayFail = fate === 'hook_fails';
  }

  run(operation: keyof HostPart['commands']): void {
    const { fate } = this;
    const result = (
      {
        UPGRADE: fate === 'refused' || fate === 'rolled_back' || fate === 'unanswered' ? fate : 'completed',
        CONFIRM: fate === 'hook_fails' ? 'rolled_back' : 'completed',
        COMPENSATE: 'rolled_back',
      } as const
    )[operation];
    this.commands = { ...this.commands, [operation]: result };
    this.isNew = result === 'completed' || result === 'unanswered';
  }
}

function upgrade(parts: readonly Program[]): string {
  const step = nextHostStep(parts, 'upgrade', false);
  if (step.kind === 'end') return step.outcome;
  if (step.kind === 'command') step.part.run(step.operation);
  else {
    expect(parts.every(({ isNew }) => isNew)).toBe(true);
    const next = parts.findLast(({ check }) => check === 'unopened');
    if (next) next.check = next.fate === 'unhealthy' ? 'failed' : 'passed';
  }
  return upgrade(parts);
}

it('a host is checked only when all of it is new, and ends all new or all old', async () => {
  const property = fc.property(fc.array(fc.constantFrom(...FATES), { minLength: 1, maxLength: 4 }), (fates) => {
    const parts = fates.map((fate) => new Program(fate));
    const isGood = fates.every((fate) => fate === 'good');
    expect(upgrade(parts)).toBe(isGood ? 'succeeded' : 'failed');
    for (const { isNew, commands } of parts)
      expect([isNew, commands.CONFIRM === 'completed']).toEqual([isGood, isGood]);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

it("a failed check does not interrupt another component's migration", () => {
  expect(nextHostStep([changed({ check: 'failed' }), changed({ migrates: true })], 'upgrade', false)).toEqual({
    kind: 'check',
  });
});

it.each([
  ['an unhealthy rollback', 'rollback', { check: 'failed' }],
  ['an abandoned check', 'upgrade', { check: 'abandoned' }],
  ['an unanswered undo', 'upgrade', { commands: { ...UNSENT, UPGRADE: 'completed', COMPENSATE: 'unanswered' } }],
] as const)('after %s the other components stay as they are', (_, direction, first) => {
  expect(nextHostStep([changed(first), changed({})], direction, false)).toEqual({ kind: 'end', outcome: 'failed' });
});

it('an error in the control plane undoes what has changed', () => {
  const parts = [changed({ check: 'unopened' }), changed({ commands: UNSENT, check: 'unopened' })];
  expect(nextHostStep(parts, 'upgrade', true)).toEqual({ kind: 'command', part: parts[0], operation: 'COMPENSATE' });
});
