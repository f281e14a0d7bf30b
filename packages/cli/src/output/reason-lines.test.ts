import { expect, it } from 'vitest';
import { reasonView } from '../testing/sample-views.ts';
import { reasonLines } from './reason-lines.ts';

const OFFERS_ROLLBACK = ['canary_failed', 'canary_not_proven', 'max_failures_exceeded', 'canceled_by_operator'];

it.each(OFFERS_ROLLBACK)('advises a rollback after %s only if the rollout accepts one', (code) => {
  const why = [{ ...reasonView('canary_failed', { node: 'val-1' }), code }];
  expect(reasonLines({ why, legal_controls: ['rollback'] })).toMatch(/What to do: .*roll back/);
  expect(reasonLines({ why, legal_controls: [] })).toContain('What to do: ');
  expect(reasonLines({ why, legal_controls: [] })).not.toMatch(/roll back|remaining/);
});
