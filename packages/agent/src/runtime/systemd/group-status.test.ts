import { expect, it } from 'vitest';
import type { RuntimeStatus } from '../contract/runtime-adapter.ts';
import { groupStatus } from './unit-group.ts';
import { serviceIn } from './unit-status.ts';

type Changes = Partial<RuntimeStatus>;

const RUNNING: RuntimeStatus = {
  state: 'running',
  wantedRunning: true,
  held: false,
  mainPid: 7,
  mainPidStartedAt: 1,
  restarts: 0,
  runningChecksum: 'new',
  installedChecksum: 'new',
};
const STOPPED: Changes = { state: 'stopped', wantedRunning: false, mainPid: null, runningChecksum: null };
const HELD: Changes = { ...STOPPED, held: true };

it.each<[what: string, own: Changes, other: Changes, expected: Changes]>([
  [
    'ignores a unit that an operator stopped',
    {},
    STOPPED,
    { state: 'running', crashed: false, runningChecksum: 'new' },
  ],
  ['has crashed if another unit has', {}, { ...STOPPED, crashed: true }, { crashed: true }],
  ['stays stopped if its own unit was stopped', STOPPED, { ...STOPPED, crashed: true }, { crashed: false }],
  ['counts the restarts of all', { restarts: 1 }, { restarts: 2 }, { restarts: 3 }],
  ['shows a unit that runs an old file', {}, { runningChecksum: 'old' }, { runningChecksum: 'old' }],
  ['is stopping while another unit is', { held: true }, { state: 'stopping', held: true }, { state: 'stopping' }],
  ['is not stopped while another unit runs', HELD, { held: true }, { state: 'stopping' }],
  ['is held while its start is unfinished', {}, HELD, { state: 'running', held: true }],
  ['is not held until its own unit is', STOPPED, HELD, { state: 'stopped', held: false }],
])('a group of units %s', (_, own, other, expected) => {
  expect(groupStatus({ ...RUNNING, ...own }, [{ ...RUNNING, ...other }])).toMatchObject(expected);
});

it.each([
  ['0::/system.slice/signer.service\n', 'signer.service'],
  ['0::/user.slice/user-1000.slice/user@1000.service/app.slice/vc@main.service/inner\n', 'vc@main.service'],
  ['4:memory:/\n1:name=systemd:/system.slice/signer.service\n0::/\n', 'signer.service'],
  ['0::/user.slice/user-1000.slice/user@1000.service/app.slice/terminal.scope\n', null],
  ['9:name=systemd:/\n0::/system.slice/signer.service\n', 'signer.service'],
  ['0::/system.slice/docker-1f.scope\n', null],
])('the service of the control groups %j is %s', (cgroups, unit) => {
  expect(serviceIn(cgroups)).toBe(unit);
});
