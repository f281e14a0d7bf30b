import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { isAlive } from '../../host/process-table.ts';
import { stopService } from '../../lifecycle/stop-service.ts';
import { Systemctl } from '../../runtime/systemd/systemctl.ts';
import { servicesInMemory } from '../fake/service-in-memory.ts';
import { shell, soon, systemctl, UnitUnderTest, until } from './unit-under-test.ts';
import { WatchedSystemctl } from './watched-systemctl.ts';

const RUNS = 'ExecStart=%PROGRAM% infinity\nRestart=always\nRestartSec=100ms';
const units: UnitUnderTest[] = [];
afterEach(async () => {
  for (const unit of units.splice(0)) await unit.remove();
});

async function write(...written: Parameters<typeof UnitUnderTest.write>): Promise<UnitUnderTest> {
  const unit = await UnitUnderTest.write(...written);
  units.push(unit);
  return unit;
}

/** Takes three seconds to close what it has open, and says so in its data folder. */
const FLUSHES = `trap 'sleep 3; echo flushed >>$DATA/flushed; exit 0' TERM
echo >$DATA/ready
systemd-notify --ready || true
while :; do systemd-notify WATCHDOG=1 2>/dev/null || true; sleep 0.2; done
`;

/** Seconds; even on a busy machine the stop begins before them, and it ends after them. */
const RUN_LIMIT = 15;
const LIMITS = `TimeoutStopSec=1\nTimeoutAbortSec=1\nFinalKillSignal=SIGQUIT\nOOMPolicy=kill
WatchdogSec=${RUN_LIMIT}\nRuntimeMaxSec=${RUN_LIMIT}`;
const SCRIPT = 'Environment=DATA=%FOLDER%/data\nExecStart=/bin/bash %FOLDER%/node.sh';

it('takes as long as it needs to stop, whatever its timeouts, watchdog and maximum run time', async () => {
  const service = `Type=notify\nNotifyAccess=all\n${LIMITS}\n${SCRIPT}`;
  const unit = await write({ service });
  await writeFile(join(unit.folder, 'node.sh'), FLUSHES.replace('sleep 3', `sleep ${RUN_LIMIT + 1}`));
  const adapter = await unit.started();
  // only now: the start need not be so quick; the hold's own drop-in has made the folder
  await unit.writeUnit(`${unit.name}.d/jobs.conf`, '[Unit]\nJobTimeoutSec=1\nJobRunningTimeoutSec=1\n');
  await adapter.hold();
  await adapter.stop(soon());
  expect(await readFile(join(unit.dataDir, 'flushed'), 'utf8')).toBe('flushed\n');
  expect(await shell(`journalctl -u ${unit.name} -o cat --no-pager`)).not.toMatch(/SIGKILL|SIGQUIT|SIGABRT/);
});

it('takes that time under KillMode=mixed too, when its main process ends before the others', async () => {
  const unit = await write({ service: `KillMode=mixed\nTimeoutStopSec=infinity\n${SCRIPT}` });
  await writeFile(join(unit.folder, 'child.sh'), FLUSHES);
  const ends = `trap 'echo flushed >>$DATA/flushed; exit 0' TERM`;
  await writeFile(join(unit.folder, 'node.sh'), `${ends}\nbash ${unit.folder}/child.sh &\nwait\n`);
  const adapter = await unit.started();
  await isReady(unit);
  await adapter.hold();
  await adapter.stop(soon());
  expect(await readFile(join(unit.dataDir, 'flushed'), 'utf8')).toBe('flushed\nflushed\n');
  expect(await shell(`journalctl -u ${unit.name} -o cat --no-pager`)).not.toContain('SIGKILL');
});

/** Its script has got as far as to close its files when it is asked to stop. */
async function isReady(unit: UnitUnderTest): Promise<void> {
  await until(async () => existsSync(join(unit.dataDir, 'ready')));
}

it('does not turn off the host when a stop succeeds or a start fails, and gives the unit its settings back', async () => {
  const unit = await write({
    service: RUNS,
    unit: 'SuccessAction=poweroff-force\nFailureAction=reboot-force\nStartLimitAction=reboot-force',
  });
  const adapter = await unit.started();
  await adapter.hold();
  await adapter.stop(soon());
  expect(await unit.show('ActiveState')).toBe('inactive');
  await adapter.start({ signal: soon(), stableMs: 100 });
  expect(await unit.show('SuccessAction')).toBe('poweroff-force');
  expect(await unit.show('SendSIGKILL')).toBe('yes');
  await shell(`sed -i /Action/d /etc/systemd/system/${unit.name}; systemctl daemon-reload`);
});

it('does not depend on ExecStopPost=, which may fail, and waits until it has ended', async () => {
  const unit = await write({ service: `${RUNS}\nExecStopPost=/bin/bash -c "sleep 1; touch %FOLDER%/post; exit 1"` });
  const adapter = await unit.started();
  await adapter.hold();
  await adapter.stop(soon());
  expect(await shell(`ls ${unit.folder}`)).toContain('post');
  expect(await adapter.status()).toMatchObject({ state: 'stopped', mainPid: null });
  await adapter.start({ signal: soon(), stableMs: 100 });
});

it('refuses a start with an error under the hold of a ban, and skips it under that of an upgrade', async () => {
  const unit = await write({ service: RUNS }, 'banned.service');
  const adapter = await unit.started();
  const startByHand = () => shell('systemctl start banned.service 2>&1 && echo "exit 0" || echo "exit $?"');
  await adapter.hold();
  await adapter.stop(soon());
  await adapter.hold('stays_down');
  expect(await startByHand()).toMatch(/Assertion failed.*exit 1/s);
  expect(await adapter.status()).toMatchObject({ state: 'stopped', held: true });
  await adapter.hold();
  expect(await startByHand()).toContain('exit 0');
  expect(await unit.pids()).toEqual([]);
  await adapter.hold('stays_down');
  await adapter.start({ signal: soon(), stableMs: 100 });
  expect(await unit.pids()).toHaveLength(1);
});

it.each([
  ['stop', 'exit 1'],
  ['start', 'exit 0'],
])('skips a start silently only if the upgrade will make up for it: after a %s by hand', async (verb, answer) => {
  const unit = await write({ service: RUNS });
  const service = servicesInMemory()(await unit.started());
  await systemctl(verb, unit.name);
  await stopService(service, { purpose: 'upgrade', signal: soon() });
  expect(await shell(`systemctl start ${unit.name} && echo "exit 0" || echo "exit $?"`)).toContain(answer);
  expect(await unit.pids()).toEqual([]);
});

it('refuses the start of a stopped node from the first moment of its hold', async () => {
  const unit = await write({ service: RUNS });
  const adapter = await unit.started();
  const service = servicesInMemory()(adapter);
  await systemctl('stop', unit.name);
  vi.spyOn(adapter, 'stop').mockRejectedValue(new Error('the agent has died'));
  await expect(stopService(service, { purpose: 'upgrade', signal: soon() })).rejects.toThrow('has died');
  expect(await shell(`systemctl start ${unit.name} || echo refused`)).toContain('refused');
});

it('is stopped even when systemctl never gets a reply', async () => {
  const unit = await write({ service: RUNS });
  await unit.started();
  const adapter = unit.adapter(new WatchedSystemctl('/run/no-such-socket'));
  await adapter.hold();
  await withDeafClient('stop', () => adapter.stop(soon()));
  expect(await adapter.status()).toMatchObject({ state: 'stopped' });
  await withDeafClient('start', () => adapter.start({ signal: soon(), stableMs: 100 }));
  expect(await unit.pids()).toHaveLength(1);
});

/** A systemctl that does what it is asked and then gives no answer, as after a lost JobRemoved. */
async function withDeafClient(verb: string, work: () => Promise<void>): Promise<void> {
  const script = `#!/bin/bash\n/usr/bin/systemctl "$@" || exit\nif [ "$1" = ${verb} ]; then exec sleep 1000; fi\n`;
  await shell('mkdir -p /opt/deaf');
  await writeFile('/opt/deaf/systemctl', script, { mode: 0o755 });
  const path = process.env.PATH;
  process.env.PATH = `/opt/deaf:${path}`;
  try {
    await work();
  } finally {
    process.env.PATH = path;
  }
}

it('comes up once after a path, a timer and a socket unit have tried to start it in the middle, and those work again', async () => {
  const unit = await write({ service: RUNS }, 'triggered.service');
  // a busy machine doesn't come to the 200 times in 2 s after which systemd gives up by default
  const limit = 'TriggerLimitBurst=10\nTriggerLimitIntervalSec=1h';
  const of = (lines: string) => `${lines}\nUnit=triggered.service\n[Install]\nWantedBy=multi-user.target\n`;
  await unit.writeUnit('triggered.socket', `[Socket]\nListenStream=127.0.0.1:7411\n${limit}\n`);
  await unit.writeUnit('triggered-by-path.path', of(`[Path]\nPathExists=/run/triggered\n${limit}`));
  await unit.writeUnit(
    'triggered-by-timer.timer',
    of('[Timer]\nOnActiveSec=300ms\nOnUnitInactiveSec=300ms\nAccuracySec=50ms'),
  );
  const triggers = ['triggered.socket', 'triggered-by-path.path', 'triggered-by-timer.timer'];
  await systemctl('start', ...triggers);
  const adapter = await unit.started();
  await adapter.hold();
  await adapter.stop(soon());
  await shell('touch /run/triggered; (exec 3<>/dev/tcp/127.0.0.1/7411; sleep 0.2) || true');
  for (const trigger of triggers.slice(0, 2))
    await until(async () => (await unit.show('Result', trigger)) === 'trigger-limit-hit');
  expect(await unit.pids()).toEqual([]);
  // The timer keeps queuing starts, and the unit counts as starting until the hold has blocked each.
  await expect.poll(() => adapter.status(), { timeout: 60_000 }).toMatchObject({ state: 'stopped', held: true });

  await unit.adapter().start({ signal: soon(), stableMs: 300 });
  expect(await unit.pids()).toHaveLength(1);
  for (const trigger of triggers) expect(await unit.show('ActiveState', trigger)).toBe('active');
  await systemctl('stop', ...triggers);
});

it('brings back what systemd stopped with it, level by level, and nothing that an operator had stopped', async () => {
  const unit = await write({ service: RUNS }, 'core.service');
  const dependents = ['Requires', 'BindsTo', 'PartOf', 'Requisite'];
  const text = (lines: string) => `[Unit]\n${lines}\n[Service]\nExecStart=/usr/bin/sleep infinity\n`;
  for (const how of dependents)
    await unit.writeUnit(`by-${how}.service`, text(`${how}=core.service\nAfter=core.service`));
  const second = 'relayer\\x2dhub.service'; // as systemd-escape writes it
  await unit.writeUnit(second, text('BindsTo=by-PartOf.service\nAfter=by-PartOf.service'));
  await unit.writeUnit('aside.service', text('Wants=core.service'));
  await unit.writeUnit('left.service', text('PartOf=core.service'));
  const all = [...dependents.map((how) => `by-${how}.service`), second];
  await unit.started();
  await systemctl('start', ...all, 'aside.service');
  const override = await unit.show('MainPID', 'aside.service');

  await unit.adapter().hold();
  await unit.adapter().stop(soon());
  for (const name of all) expect(await unit.show('ActiveState', name)).toBe('inactive');
  await unit.adapter().start({ signal: soon(), stableMs: 100 }); // another agent than the one that stopped it
  for (const name of all) expect(`${name} ${await unit.show('ActiveState', name)}`).toBe(`${name} active`);
  expect(await unit.show('MainPID', 'aside.service')).toBe(override);
  expect(await unit.show('ActiveState', 'left.service')).toBe('inactive');
  await systemctl('stop', 'core.service', 'aside.service');
});

it('says which unit did not come back with it', async () => {
  const unit = await write({ service: RUNS }, 'core2.service');
  await unit.writeUnit(
    'fickle.service',
    // fails while it starts: one that fails a moment after it would be active for that moment
    '[Unit]\nPartOf=core2.service\n[Service]\nExecStartPre=/bin/bash -c "[ ! -e %FOLDER%/broken ]"\nExecStart=/usr/bin/sleep 1000\n',
  );
  const adapter = await unit.started();
  await systemctl('start', 'fickle.service');
  await adapter.hold();
  await adapter.stop(soon());
  await writeFile(join(unit.folder, 'broken'), '');
  const refused = { code: 'neighbour_not_started', message: expect.stringContaining('fickle.service') };
  await expect(adapter.start({ signal: soon(), stableMs: 100 })).rejects.toMatchObject(refused);
  await shell(`rm ${unit.folder}/broken`);
  await adapter.start({ signal: soon(), stableMs: 100 });
  expect(await unit.show('ActiveState', 'fickle.service')).toBe('active');
});

it.each([
  ['manually', 'node'],
  ['manually from a kept copy', 'node.bak'],
])('is not started beside an instance that somebody runs %s on its data', async (_, program) => {
  const unit = await write({ service: RUNS });
  const adapter = await unit.started();
  await adapter.hold();
  await adapter.stop(soon());
  const other = join(unit.folder, program);
  await shell(`[ -e ${other} ] || cp ${unit.program} ${other}; ${byHand(other, unit.dataDir, '>>')}`);
  await until(async () => (await shell(`pgrep -f '^${other} infinity'`).catch(() => '')) !== '');
  const pid = await shell(`pgrep -f '^${other} infinity'`);
  await expect(unit.adapter().start({ signal: soon(), stableMs: 100 })).rejects.toMatchObject({
    code: 'fence_violated',
    message: expect.stringContaining(`pid ${pid}`),
  });
  expect(await adapter.status()).toMatchObject({ state: 'stopped', held: true });
  process.kill(Number(pid), 'SIGKILL');
  await adapter.start({ signal: soon(), stableMs: 100 });
});

/** A held and stopped unit with a start that somebody else queued. The start waits until `letRun` is called. */
async function withQueuedStart(): Promise<{ unit: UnitUnderTest; letRun: () => Promise<void> }> {
  const unit = await write({ service: RUNS, unit: 'After=gate.service' });
  const waits = `/bin/bash -c 'until [ -e %FOLDER%/open ]; do sleep 0.05; done'`;
  await unit.writeUnit('gate.service', `[Service]\nType=oneshot\nExecStart=${waits}\n`);
  const adapter = await unit.started();
  await adapter.hold();
  await adapter.stop(soon());
  await systemctl('start', '--no-block', 'gate.service', unit.name);
  const letRun = async () => {
    await writeFile(join(unit.folder, 'open'), '');
    await until(async () => (await unit.show('Job')) === '');
  };
  return { unit, letRun };
}

it('is started when the hold blocks a start that was queued a moment ago', async () => {
  const { unit, letRun } = await withQueuedStart();
  const system = new Systemctl();
  const show = system.show.bind(system);
  vi.spyOn(system, 'show').mockImplementationOnce((name) => show(name).finally(letRun));
  await unit.adapter(system).start({ signal: soon(), stableMs: 100 });
  expect(await unit.pids()).toHaveLength(1);
});

it('is not started beside a manual instance by a start that was queued while it was held', async () => {
  const { unit, letRun } = await withQueuedStart();
  await shell(byHand(unit.program, unit.dataDir, '>>'));
  await until(async () => (await unit.pids()).length === 1);
  const manual = await unit.pids();
  const refusal = await unit
    .adapter()
    .start({ signal: AbortSignal.timeout(10_000), stableMs: 100 })
    .catch((error) => error);
  await letRun();
  expect(await unit.pids()).toEqual(manual);
  expect(refusal).toMatchObject({ code: 'fence_violated' });
  for (const pid of manual) process.kill(pid, 'SIGKILL');
});

it('reports a manual instance before the stop, and keeps running', async () => {
  const unit = await write({ service: RUNS });
  const adapter = await unit.started();
  const { mainPid } = await adapter.status();
  await shell(byHand(unit.program, unit.dataDir, '>>'));
  await until(async () => (await unit.pids()).length === 2);
  await expect(adapter.requireReady()).rejects.toMatchObject({ code: 'fence_violated' });
  expect((await adapter.status()).mainPid).toBe(mainPid);
  for (const pid of await unit.pids()) if (pid !== mainPid) process.kill(pid, 'SIGKILL');
});

it('is started beside a query by the same program, and beside a reader of its data', async () => {
  const unit = await write({ service: RUNS });
  await writeFile(join(unit.dataDir, 'LOCK'), '');
  await shell(`${byHand(unit.program, unit.dataDir, '<')}\n${byHand(unit.program, '/var/tmp', '>>')}`);
  await until(async () => (await unit.pids()).length === 2);
  const strangers = await unit.pids();
  const adapter = await unit.started();
  await adapter.requireReady();
  expect(await unit.pids()).toHaveLength(3);
  for (const pid of strangers) process.kill(pid, 'SIGKILL');
});

/** Runs a program outside every unit, with a file of a folder open. */
function byHand(program: string, folder: string, redirect: string): string {
  return `(exec 9${redirect}${folder}/LOCK; exec setsid ${program} infinity </dev/null >/dev/null 2>&1) &`;
}

it('has its old process gone for good, by pid and start time, before it starts again', async () => {
  const slow = 'Environment=DATA=%FOLDER%/data\nExecStart=/bin/bash %FOLDER%/node.sh\nRestart=always\nRestartSec=0';
  const unit = await write({ service: slow });
  const whenReported = 'until [ -e $DATA/may-stop ]; do sleep 0.1; done';
  await writeFile(join(unit.folder, 'node.sh'), FLUSHES.replace('sleep 3', whenReported));
  const adapter = await unit.started();
  await isReady(unit);
  const { mainPid, mainPidStartedAt } = await adapter.status();
  const old = { pid: mainPid ?? 0, startedAt: mainPidStartedAt ?? 0 };
  await adapter.hold();
  await expect(adapter.stop(AbortSignal.timeout(200))).rejects.toMatchObject({ code: 'stop_overrun' });
  await expect(unit.adapter().start({ signal: soon(), stableMs: 100 })).rejects.toMatchObject({
    code: 'fence_violated',
  });
  expect(await isAlive(old)).toBe(true);
  await writeFile(join(unit.dataDir, 'may-stop'), '');
  await unit.adapter().waitUntilGone(soon());
  expect(await isAlive(old)).toBe(false);
  await unit.adapter().start({ signal: soon(), stableMs: 100 });
  expect((await adapter.status()).mainPid).not.toBe(old.pid);
});
