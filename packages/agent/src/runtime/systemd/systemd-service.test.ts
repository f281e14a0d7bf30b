import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { FileHashes } from '../../host/file-hash.ts';
import { MACHINE_SCOPE } from './manager-scope.ts';
import { StopGuard } from './stop-guard.ts';
import * as programs from './systemctl.ts';
import { SystemdService } from './systemd-service.ts';
import { UnitControl } from './unit-control.ts';
import { UnitLog } from './unit-log.ts';
import { parseUnit } from './unit-properties.ts';

it('reports a crash once the journal can be read again', async () => {
  const journal = vi
    .spyOn(UnitLog.prototype, 'lastEvent')
    .mockRejectedValueOnce(new Error('timed out'))
    .mockResolvedValue('started');
  onTestFinished(() => journal.mockRestore());
  const view = parseUnit('LoadState=loaded\nActiveState=inactive\nStateChangeTimestampMonotonic=5');
  const systemctl = { scope: MACHINE_SCOPE, show: async () => view };
  const unit = { unit: 'app.service', installPath: '/missing/app', dataDir: '/missing', holdDir: '/missing' };
  const service = new SystemdService(unit, { systemctl, hashes: new FileHashes() });
  await service.status();
  expect(await service.status()).toMatchObject({ state: 'stopped', crashed: true });
});

const exited = (state: string) => (at: number) =>
  `ActiveState=${state}\n${['InactiveExit', 'ExecMainExit', 'ActiveExit', 'InactiveEnter', 'StateChange'].map((name) => `${name}TimestampMonotonic=${at}`).join('\n')}`;

it.each([
  ['has failed', exited('failed')],
  ['exited with 0', exited('inactive')],
  ['was loaded again', (at: number) => `ActiveState=inactive\nStateChangeTimestampMonotonic=${at}`],
  ['only the journal remembers', () => 'ActiveState=inactive'],
])('an operator’s stop of a unit that %s counts until its next crash', async (_, properties) => {
  const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-unit-'));
  onTestFinished(async () => {
    vi.restoreAllMocks();
    await rm(folder, { recursive: true });
  });
  let crashedAt = 5;
  const started = { MESSAGE: 'Started', MESSAGE_ID: '39f53479d3a045ac8e11786248231fbf' };
  vi.spyOn(programs, 'call').mockImplementation(async () => ({
    code: 0,
    stdout: `${JSON.stringify({ ...started, __MONOTONIC_TIMESTAMP: String(crashedAt) })}\n`,
  }));
  vi.spyOn(StopGuard.prototype, 'raise').mockResolvedValue();
  vi.spyOn(UnitControl.prototype, 'lookAtSettings').mockImplementation(async function (this: UnitControl) {
    return { found: await this.look() };
  });
  const show = async () => parseUnit(`LoadState=loaded\n${properties(crashedAt)}`);
  const systemctl = { scope: { ...MACHINE_SCOPE, bootDir: folder }, show };
  const unit = { unit: 'app.service', installPath: '/missing/app', dataDir: '/missing', holdDir: folder };
  const open = () => new SystemdService(unit, { systemctl, hashes: new FileHashes() });
  const agent = open();

  await writeFile(agent.holdPath, '');
  await agent.stop(AbortSignal.timeout(20_000)); // as an upgrade does
  await agent.release();
  expect((await agent.status()).crashed).toBe(true);

  await open().stop(AbortSignal.timeout(20_000), true);
  expect(await agent.status()).toMatchObject({ crashed: false, wantedRunning: false });

  crashedAt = Number(process.hrtime.bigint() / 1000n);
  expect((await agent.status()).crashed).toBe(true);
});
