import { create } from '@bufbuild/protobuf';
import { HealthProbesSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { expect, it } from 'vitest';
import type { HostDifference } from '../executor/action.ts';
import { checkHost } from './early-checks.ts';

const healthProbes = create(HealthProbesSchema, { requiredSeries: ['height'] });
const unit = (name: string, content: string, restoreFrom?: string) => ({
  configFiles: [{ path: `/etc/systemd/system/${name}`, content, restoreFrom }],
});

it.each<[HostDifference['breaks'], string, object, unknown]>([
  ['install', 'an upgrade', {}, 'host_changed'],
  ['install', 'the swap at a fork', { purpose: 'fork' }, []],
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
  ['health', 'the arming for a fork', { purpose: 'arming' }, ['it differs']],
  ['probe', 'the arming for a fork', { purpose: 'arming', probes: { hasMatched: () => true } }, ['it differs']],
  ['install', 'the arming for a fork', { purpose: 'arming' }, 'host_changed'],
  ['install', 'a unit that starts the binary', unit('geth.service', 'ExecStart=/bin/geth --http'), ['it differs']],
  ['install', 'a drop-in that starts it', unit('geth.service.d/a.conf', 'ExecStart=/bin/geth'), ['it differs']],
  ['install', 'a unit that starts another', unit('geth.service', 'ExecStart=/bin/geth2'), 'host_changed'],
  ['install', 'a drop-in with a limit', unit('geth.service.d/a.conf', 'LimitNOFILE=9'), 'host_changed'],
  ['install', 'another unit', unit('other.service', 'ExecStart=/bin/geth'), 'host_changed'],
  ['install', 'a rollback that restores the unit', unit('geth.service', '', '/backup'), ['it differs']],
  ['health', 'a unit without the port', unit('geth.service', 'ExecStart=/bin/geth'), 'host_changed'],
])('a difference that breaks the %s meets %s', async (breaks, _, fields, outcome) => {
  const about = breaks === 'install' ? { inUnit: { unit: 'geth.service', path: '/bin/geth' } } : { port: 8545 };
  const hostDifferences = async () => [{ text: 'it differs', breaks, ...about }];
  const checked = checkHost({ hostDifferences, healthProbes, configFiles: [], ...fields });
  expect(await checked.catch(({ code }) => code)).toEqual(outcome);
});
