import { expect, it } from 'vitest';
import { whyLeftDown } from './attempt-commands.ts';

it('does not claim that a node which was left stopped is still down', () => {
  expect(whyLeftDown({ result: { stoppedBecause: 'it was stopped' } })).toBe(
    'The agent did not start it, because it was stopped. `hoodctl node list` shows whether it runs now.',
  );
});
