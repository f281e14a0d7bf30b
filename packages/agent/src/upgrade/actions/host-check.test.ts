import { create } from '@bufbuild/protobuf';
import { HealthProbesSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { expect, it } from 'vitest';
import type { HostDifference } from '../executor/action.ts';
import { checkHost } from './early-checks.ts';

const healthProbes = create(HealthProbesSchema, { requiredSeries: ['height'] });

it.each<[HostDifference['breaks'], string, object, unknown]>([
  ['install', 'an upgrade', {}, 'host_changed'],
  ['install', 'the swap at a fork', { atFork: true }, []],
  ['health', 'an upgrade', {}, 'host_changed'],
  ['health', 'a rollback', { healthProbes: undefined }, ['it differs']],
  [
    'health',
    'an upgrade that sets the port',
    { configFiles: [{ path: '/a', content: 'port = 8545' }] },
    ['it differs'],
  ],
  [
    'health',
    'an upgrade that sets another',
    { configFiles: [{ path: '/a', content: 'port = 18545' }] },
    'host_changed',
  ],
  ['probe', 'an upgrade of a node that used to answer', { probes: { hasMatched: () => true } }, 'host_changed'],
  ['probe', 'an upgrade of a node that never answered', { probes: { hasMatched: () => false } }, ['it differs']],
  ['probe', 'an upgrade that needs no value first', { healthProbes: create(HealthProbesSchema) }, ['it differs']],
  ['checkpoint', 'an upgrade with one', { takesCheckpoint: true }, 'host_changed'],
  ['checkpoint', 'an upgrade without one', {}, ['it differs']],
])('a difference that breaks the %s meets %s', async (breaks, _, fields, outcome) => {
  const hostDifferences = async () => [{ text: 'it differs', breaks, port: 8545 }];
  const checked = checkHost({ hostDifferences, healthProbes, configFiles: [], ...fields });
  expect(await checked.catch(({ code }) => code)).toEqual(outcome);
});
