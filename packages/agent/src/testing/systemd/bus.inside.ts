import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { shell, soon, systemctl, UnitUnderTest, until } from './unit-under-test.ts';
import { WatchedSystemctl } from './watched-systemctl.ts';

const RUNS = 'ExecStart=%PROGRAM% infinity';
/** Its stop lasts until the test creates a file. */
const STOPS_SLOWLY = `${RUNS}\nExecStop=/bin/sh -c "until [ -e %FOLDER%/may-stop ]; do sleep 0.02; done"`;
let unit: UnitUnderTest;
afterEach(() => unit.remove());

const isStopping = async (): Promise<boolean> => (await unit.show('SubState')) === 'stop';
const letStop = (): Promise<void> => writeFile(join(unit.folder, 'may-stop'), '');

it('reads what systemctl shows, in every state of a unit', async () => {
  unit = await UnitUnderTest.write({ service: STOPS_SLOWLY }, '1st_node@a:b.service');
  const [overBus, byProgram] = [new WatchedSystemctl(), new WatchedSystemctl(null)];
  const agree = async (expected: object, name = unit.name): Promise<void> => {
    const view = await overBus.show(name);
    expect(view).toEqual(await byProgram.show(name));
    expect(view).toMatchObject(expected);
  };
  await agree({ loadState: 'not-found' }, 'no-such-unit.service');
  await agree({ activeState: 'inactive', invocationId: '' });
  await unit.started();
  await agree({ activeState: 'active', jobQueued: false, invocationId: expect.stringMatching(/^[\da-f]{32}$/) });
  await shell(`echo >>/etc/systemd/system/1st_node@.service`);
  await agree({ needsReload: true, files: [expect.any(String), expect.stringContaining('hold.conf')] });
  await systemctl('stop', '--no-block', unit.name);
  await until(isStopping);
  await agree({ activeState: 'deactivating', jobQueued: true });
  await systemctl('kill', '--signal=KILL', unit.name);
  await until(async () => (await unit.show('ActiveState')) === 'failed');
  await agree({ result: 'signal', exitedBySignal: true, exitStatus: 9 });
  expect(overBus.ran).toEqual([]);
});

it.each([
  ['the defaults', ''],
  ['no timeouts', 'TimeoutSec=infinity\nKillMode=mixed\nSendSIGKILL=no'],
  ['a command before the start', 'ExecStartPre=/bin/true "a b"\nType=exec\n[Unit]\nPropagatesStopTo=a\\x2db.service'],
  ['drastic actions', '[Unit]\nJobTimeoutSec=90\nFailureAction=exit\nOnFailure=x.service'],
])('reads the settings that systemctl shows, of a unit with %s', async (_, lines) => {
  unit = await UnitUnderTest.write({ service: `${RUNS}\n${lines}` });
  const overBus = new WatchedSystemctl();
  const meaning = async (one: WatchedSystemctl) => {
    const { startPre, startTimeout, stopTimeout, drastic, ...others } = (await one.showWhole(unit.name)).settings;
    const infinite = [startTimeout, stopTimeout].map((timeout) => timeout === 'infinity');
    return { ...others, infinite, hasStartPre: startPre !== '', drastic: drastic.map((line) => line.split('=')[0]) };
  };
  expect(await meaning(overBus)).toEqual(await meaning(new WatchedSystemctl(null)));
  expect(overBus.ran).toEqual([]);
});

it('runs no program from the stop to the start, and needs no bus daemon', async () => {
  unit = await UnitUnderTest.write({ service: `${RUNS}\nTimeoutStopSec=infinity` });
  const watched = new WatchedSystemctl();
  const adapter = unit.adapter(watched);
  const { mainPid } = await (await unit.started()).status();
  await adapter.reloadDaemon();
  watched.ran.length = 0;
  await adapter.hold();
  await systemctl('restart', 'dbus.service');
  await adapter.stop(soon());
  await systemctl('stop', 'dbus.socket', 'dbus.service');
  onTestFinished(async () => void (await systemctl('start', 'dbus.socket', 'dbus.service')));
  expect(await adapter.status()).toMatchObject({ state: 'stopped', held: true });
  await adapter.reloadDaemon();
  await adapter.start({ signal: soon(), stableMs: 50 });
  expect(await unit.pids()).toEqual([expect.toSatisfy((pid) => pid !== mainPid)]);
  expect(watched.ran).toEqual([]);
});

it('waits for a stop across a daemon-reexec, and is back on the bus afterwards', async () => {
  unit = await UnitUnderTest.write({ service: STOPS_SLOWLY });
  await unit.started();
  const watched = new WatchedSystemctl();
  let hasEnded = false;
  const stopping = watched.run('stop', unit.name, soon()).finally(() => {
    hasEnded = true;
  });
  await until(isStopping);
  await systemctl('daemon-reexec');
  expect(await watched.show(unit.name)).toMatchObject({ activeState: 'deactivating', jobQueued: true });
  expect(hasEnded).toBe(false);
  await letStop();
  expect(await stopping).toMatchObject({ code: 0 });
  expect(await unit.pids()).toEqual([]);
  expect(watched.ran).toEqual([]);
});

it('reports a cancelled stop and a refused start in the words of systemctl', async () => {
  unit = await UnitUnderTest.write({ service: STOPS_SLOWLY });
  await unit.started();
  const both = [new WatchedSystemctl(), new WatchedSystemctl(null)];
  for (const one of both) {
    const stopping = one.run('stop', unit.name, soon());
    await until(async () => (await unit.show('Job')) !== '');
    await systemctl('cancel', await unit.show('Job'));
    const { code, stderr } = await stopping;
    expect([code, stderr.trim()]).toEqual([1, `Job for ${unit.name} canceled.`]);
    expect(await one.requestStart('absent.service', soon())).toBe(
      'Failed to start absent.service: Unit absent.service not found.',
    );
  }
});

it('stops without the job’s signal, and starts once without a reply', async () => {
  unit = await UnitUnderTest.write({ service: `${RUNS}\nExecStartPre=/bin/sh -c "echo >>%FOLDER%/starts"` });
  await unit.started();
  const path = join(unit.folder, 'deaf.sock');
  const proxy = createServer((agent) => {
    const systemd = connect('/run/systemd/private');
    agent.on('data', (bytes: Buffer) => {
      systemd.write(bytes);
      if (bytes.includes('StartUnit')) agent.destroy();
    });
    systemd.on('data', (bytes: Buffer) =>
      agent.write(bytes.toString('latin1').replaceAll('JobRemoved', 'JobUnheard'), 'latin1'),
    );
    for (const socket of [agent, systemd]) socket.on('error', () => undefined).unref();
  }).unref();
  await once(proxy.listen(path), 'listening');
  onTestFinished(() => void proxy.close());
  const adapter = unit.adapter(new WatchedSystemctl(path));
  await adapter.hold();
  await adapter.stop(soon());
  expect(await unit.pids()).toEqual([]);
  await adapter.start({ signal: soon(), stableMs: 50 });
  expect(await shell(`wc -l <${unit.folder}/starts`)).toBe('2');
});
