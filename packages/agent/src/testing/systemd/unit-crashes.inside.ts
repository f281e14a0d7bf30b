import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { awaitFirstKey } from '../../lifecycle/first-key.ts';
import { type KeyWatch, ManagedService, type StartCheck } from '../../lifecycle/managed-service.ts';
import { stopService } from '../../lifecycle/stop-service.ts';
import { servicesInMemory } from '../fake/service-in-memory.ts';
import { shell, soon, systemctl, UnitUnderTest, until } from './unit-under-test.ts';

let unit: UnitUnderTest;
afterEach(() => unit.remove());

/** Exits with the status that is written to the file `exit`; a stop ends it with `onStop`. */
const script = (onStop: number): string =>
  `ExecStart=/bin/bash -c 'trap "exit ${onStop}" TERM; touch %FOLDER%/up; until [ -s %FOLDER%/exit ]; do sleep 0.05; done; exit $$(cat %FOLDER%/exit)'`;
const exit = (status: number) => (): Promise<unknown> => writeFile(join(unit.folder, 'exit'), String(status));
const stop = (): Promise<unknown> => systemctl('stop', unit.name);
const reaches = (property: string, value: string): Promise<void> =>
  until(async () => (await unit.show(property)) === value);

async function stopWhileItWaitsForRestart(): Promise<void> {
  await exit(1)();
  await reaches('SubState', 'auto-restart');
  await stop();
}

async function crashAndReset(): Promise<void> {
  await exit(1)();
  await reaches('ActiveState', 'failed');
  await systemctl('reset-failed', unit.name);
}

const ENDS: readonly [name: string, service: string, end: () => Promise<unknown>, crashed: boolean][] = [
  ['exited with an error', script(0), exit(1), true],
  ['exited with 0, as at a halt height', `${script(0)}\nRestart=on-failure`, exit(0), true],
  ['hit its start limit', `${script(0)}\nRestart=always\nRestartSec=10ms`, exit(0), true],
  ['was killed', script(0), () => systemctl('kill', '--signal=KILL', unit.name), true],
  ['was stopped', script(0), stop, false],
  ['exited with an error when it was stopped', script(1), stop, false],
  [
    'was stopped between two restarts',
    `${script(0)}\nRestart=always\nRestartSec=1h`,
    stopWhileItWaitsForRestart,
    false,
  ],
  ['crashed and was reset by its operator', script(0), crashAndReset, false],
];

// systemd keeps the properties of an enabled unit; those of a disabled one go when it becomes inactive.
it.each(['enable', 'disable'].flatMap((verb) => ENDS.map((end) => [verb, ...end] as const)))(
  'distinguishes a crash from a stop: a unit that is %sd and %s',
  async (verb, _, service, end, crashed) => {
    unit = await UnitUnderTest.write({ service, unit: 'StartLimitBurst=2\nStartLimitIntervalSec=1h' });
    if (verb === 'enable') await systemctl('add-wants', '--runtime', '-q', 'multi-user.target', unit.name);
    const adapter = await unit.started();
    await until(async () => (await shell(`ls ${unit.folder}`)).includes('up'));
    expect((await adapter.status()).crashed).toBe(false);
    await end();
    await until(async () => (await adapter.status()).state === 'stopped');
    expect(await unit.adapter().status()).toMatchObject({ state: 'stopped', wantedRunning: false, crashed });
  },
);

it.each([
  ['enabled', 1],
  ['enabled', 0],
  ['disabled', 0],
])(
  'takes a unit that is %s and exited with %i for stopped after stop-node, until it crashes again',
  async (kind, status) => {
    unit = await UnitUnderTest.write({ service: script(0) });
    if (kind === 'enabled') await systemctl('add-wants', '--runtime', '-q', 'multi-user.target', unit.name);
    const adapter = await unit.started();
    const hasCrashed = async () => {
      const { state, crashed } = await adapter.status();
      return state === 'stopped' && crashed === true;
    };
    await exit(status)();
    await until(hasCrashed);
    await unit.adapter().stop(soon(), true);
    expect(await adapter.status()).toMatchObject({ wantedRunning: false, crashed: false });
    await systemctl('start', unit.name);
    await until(hasCrashed);
  },
);

it("watches a standby's key through the clean-up of each failed start", async () => {
  const thirdTry = `ExecStartPre=/bin/sh -c 'echo >>%FOLDER%/tries; [ $$(wc -l <%FOLDER%/tries) -ge 3 ]'`;
  unit = await UnitUnderTest.write({
    service: `${thirdTry}\n${script(0)}\nExecStopPost=/bin/sleep 1.5\nRestart=always`,
  });
  const runtime = unit.adapter();
  const keys = { isStandby: () => true } as KeyWatch;
  const service = new ManagedService({ ...servicesInMemory()(runtime).parts, keys });
  const check: StartCheck = async ({ mainPid }) => (mainPid === null ? 'unknown' : { pid: mainPid, key: 'AA' });
  const wait = { purpose: 'by_hand', signal: soon(), onProgress: () => undefined } as const;
  const starting = runtime.start({ signal: soon(), stableMs: 200 });
  expect(await awaitFirstKey(service, check, starting, wait)).toMatchObject({ key: 'AA' });
});

it('remembers stop-node of a failed unit after its lock is lifted', async () => {
  unit = await UnitUnderTest.write({ service: script(0) });
  const adapter = await unit.started();
  const service = servicesInMemory()(adapter);
  await exit(1)();
  await reaches('ActiveState', 'failed');
  await stopService(service, { purpose: 'ban', signal: soon() });
  await stopService(service, { purpose: 'by_hand', signal: soon() });
  await adapter.release();
  expect(await service.observe()).toMatchObject({ intent: { state: 'stopped' }, status: { crashed: false } });
});

it.each([
  [129, 'true', 'safety_stop'],
  [6, 'true', 'run'],
  [1, 'systemctl -q disable', 'failed'],
])('reads the run intent of an enabled unit that exited with %i, after `%s`', async (status, command, state) => {
  unit = await UnitUnderTest.write({
    service: `${script(0)}\nRestartPreventExitStatus=78 129 SIGABRT\n[Install]\nWantedBy=multi-user.target`,
  });
  await systemctl('-q', 'enable', unit.name);
  const service = servicesInMemory()(await unit.started());
  await service.observe();
  await exit(status)();
  await reaches('ActiveState', 'failed');
  await shell(`${command} ${unit.name}`);
  expect((await service.observe()).intent.state).toBe(state);
  await systemctl('-q', 'disable', unit.name);
});

it('does not take a unit that never ran, or that a hold kept down, for crashed', async () => {
  unit = await UnitUnderTest.write({ service: script(0) });
  const adapter = await unit.prepared();
  await adapter.hold();
  await systemctl('start', unit.name);
  await adapter.release();
  expect((await adapter.status()).crashed).toBe(false);
});

it('lets a unit continue that is still activating at the timeout, past its own TimeoutStartSec=', async () => {
  const migrates = 'while [ -e %FOLDER%/migrating ]; do sleep 0.05; done; systemd-notify --ready';
  unit = await UnitUnderTest.write({
    service: `Type=notify\nNotifyAccess=all\nTimeoutStartSec=1min\nExecStart=/bin/bash -c "${migrates}; exec %PROGRAM% infinity"`,
  });
  const adapter = await unit.started();
  await adapter.hold();
  await adapter.stop(soon());
  await writeFile(join(unit.folder, 'migrating'), '');
  const timeout = new AbortController();
  const started = adapter.start({ signal: timeout.signal, stableMs: 100, leaveActivating: true });
  await until(async () => (await adapter.status()).activating === true);
  timeout.abort();
  await started;
  const { mainPid } = await adapter.status();
  expect(await unit.show('TimeoutStartUSec')).toBe('infinity');

  await shell(`rm ${unit.folder}/migrating`);
  await reaches('ActiveState', 'active');
  expect(await adapter.status()).toMatchObject({ mainPid, activating: false, restarts: 0 });
  await adapter.confirm();
  expect(await unit.show('TimeoutStartUSec')).toBe('1min');
});

it('counts a respawn by a wrapper as a restart, and fails a start by it', async () => {
  unit = await UnitUnderTest.write({ service: 'ExecStart=/bin/bash -c "while true; do %PROGRAM% 2; done"' });
  const adapter = await unit.prepared();
  await expect(adapter.start({ signal: soon(), stableMs: 60_000 })).rejects.toMatchObject({
    code: 'start_failed',
    message: expect.stringContaining('started it again'),
  });
  expect((await adapter.status()).restarts).toBeGreaterThan(0);
});

it('shows why a unit exited that systemd has just restarted, although its agent never started it', async () => {
  const once = 'if [ -e %FOLDER%/ran ]; then exec sleep 600; fi; touch %FOLDER%/ran; echo halted; sleep 0.2; exit 1';
  unit = await UnitUnderTest.write({ service: `ExecStart=/bin/bash -c '${once}'\nRestart=always\nRestartSec=10ms` });
  const adapter = await unit.prepared();
  await systemctl('start', unit.name);
  await reaches('NRestarts', '1');
  await reaches('SubState', 'running');
  expect(await adapter.logTail(50)).toContain('halted');
});
