import { HookPoint, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { describe, expect, it } from 'vitest';
import { RuntimeError } from '../../runtime/contract/runtime-adapter.ts';
import { AT_FORK, at, STAYED_DOWN, validator } from '../../testing/upgrade/validator-scene.ts';

const { UPGRADE, COMPENSATE, STAGE } = Operation;
const OUTAGES = ['systemd_unreachable', 'reload_failed', 'engine_unreachable'];

/** From a fault point on, every call of the runtime fails until the agent's clock has advanced by that time. */
async function outage(point: string, code: string, seconds = 2) {
  const scene = await validator();
  const { agent } = scene;
  const begin = at(point, () => {
    if (agent.beforeCall) return;
    agent.beforeCall = () => {
      if (agent.clockAheadMs >= seconds * 1000) return;
      agent.clockAheadMs += Math.min(30, seconds / 2) * 1000;
      throw new RuntimeError(code, 'it is away');
    };
  });
  return { ...scene, old: scene.host.installed, begin };
}

describe('a service manager that is away for a moment', () => {
  it.each(['install_artifact', 'reload_daemon', 'start_node'].map((step, index) => [step, OUTAGES[index]]))(
    'does not fail an upgrade at %s with %s',
    async (step, code) => {
      const { agent, host, begin } = await outage(`before:${step}`, code);
      expect(await agent.send(UPGRADE, {}, begin)).toMatchObject({ outcome: Outcome.COMPLETED, leftStopped: false });
      expect([host.process?.checksum, agent.starts()]).toEqual([agent.target, 1]);
    },
  );

  it.each(['backup_state', 'verify_artifact', 'stop_node', 'reload_daemon'])('costs no fork at %s', async (step) => {
    const { agent, host, begin } = await outage(`before:${step}`, 'systemd_unreachable');
    expect(await agent.send(UPGRADE, AT_FORK, begin)).toMatchObject({ outcome: Outcome.COMPLETED });
    expect(host.process?.checksum).toBe(agent.target);
  });

  it('leaves a running node alone, because the moment for its stop has passed', async () => {
    const { agent, host, old, begin } = await outage('before:stop_node', 'engine_unreachable');
    expect(await agent.send(UPGRADE, {}, begin)).toMatchObject({ outcome: Outcome.ROLLED_BACK });
    expect([host.process?.checksum, agent.starts()]).toEqual([old, 0]);
  });

  it.each(OUTAGES)('does not fail an undo with %s', async (code) => {
    const { agent, host, old, begin } = await outage('before-undo:install_artifact', code);
    await agent.send(UPGRADE, {});
    expect(await agent.send(COMPENSATE, {}, begin)).toMatchObject({ outcome: Outcome.ROLLED_BACK });
    expect(host.process?.checksum).toBe(old);
  });

  it('is not waited for by the renewal of an arming, which would hold up the swap', async () => {
    const { agent, begin } = await outage('before:verify_artifact', 'engine_unreachable', 60);
    await agent.send(STAGE, AT_FORK);
    expect(await agent.send(STAGE, AT_FORK, begin)).toMatchObject({ errorCode: 'engine_unreachable' });
  });

  it('does not make a hook run twice', async () => {
    const { agent, begin } = await outage('before:after_install:migrate', 'engine_unreachable');
    const hooks = [{ name: 'migrate', point: HookPoint.AFTER_INSTALL, command: ['/bin/migrate'], timeoutMs: 1000 }];
    expect(await agent.send(UPGRADE, { hooks }, begin)).toMatchObject({
      outcome: Outcome.ROLLED_BACK,
      errorCode: 'engine_unreachable',
    });
  });
});

describe('a service manager that is away for long', () => {
  it.each([{}, AT_FORK])('leaves a validator down whose key nobody confirms, in %o', async (fields) => {
    const { agent, host, begin } = await outage('before:reload_daemon', 'engine_unreachable', 120);
    expect(await agent.send(UPGRADE, fields, begin)).toMatchObject(STAYED_DOWN);
    expect([host.installed, host.process]).toEqual([agent.target, null]);
  });

  it('does not restart a validator unconfirmed that has died with it just after its start', async () => {
    const { agent, host, fail, begin } = await outage('started', 'engine_unreachable', 120);
    let looks = 0;
    agent.beforeCall = (method) => {
      // The first look after the start has seen it running.
      if (method !== 'status' || host.process?.checksum !== agent.target || looks++ > 0) return;
      agent.beforeCall = undefined;
      void begin('started');
      fail();
      throw new RuntimeError('engine_unreachable', 'it is away');
    };
    await agent.send(UPGRADE, AT_FORK);
    expect([agent.starts(), host.process, (await agent.service().stored()).state]).toEqual([1, null, 'unconfirmed']);
  });

  it('is waited for however long it is silent, because an undo needs it too', async () => {
    const { agent, begin } = await outage('before:reload_daemon', 'engine_unreachable', 240);
    expect(await agent.send(UPGRADE, {}, begin)).toMatchObject({ outcome: Outcome.COMPLETED });
  });

  it('does not undo a running release if it answers now and then for minutes', async () => {
    const { agent, host } = await validator();
    agent.beforeCall = (method) => {
      if (method !== 'start' || agent.clockAheadMs >= 180_000) return;
      if (host.process === null) Object.assign(host, { wanted: true, held: false }).spawn();
      agent.clockAheadMs += 60_000;
      throw new RuntimeError('systemd_unreachable', 'it restarts');
    };
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject({ outcome: Outcome.COMPLETED, leftStopped: false });
  });

  it('fails the upgrade if it answers and still refuses, because nobody is paged for that', async () => {
    const { agent } = await validator();
    agent.beforeCall = (method) => {
      if (method !== 'reloadDaemon') return;
      agent.clockAheadMs += 400_000;
      throw new RuntimeError('reload_failed', 'it refuses');
    };
    expect(await agent.send(UPGRADE, {})).toMatchObject({ outcome: Outcome.FAILED_ROLLBACK });
  });

  it('does not turn the result of a staged upgrade into a refusal, which says that nothing has changed', async () => {
    const { agent, begin } = await outage('after-outcome', 'engine_unreachable', 600);
    await agent.send(STAGE, {});
    expect(await agent.send(UPGRADE, {}, begin)).toMatchObject({ outcome: Outcome.COMPLETED });
  });
});

it.each([
  ['io_error', AT_FORK, Outcome.COMPLETED],
  ['action_timeout', AT_FORK, Outcome.COMPLETED],
  ['disk_full', AT_FORK, Outcome.ROLLED_BACK],
  ['io_error', {}, Outcome.ROLLED_BACK],
])('repeats an install that fails once with %s, in %o, only if an undo cannot help', async (code, fields, outcome) => {
  const { agent } = await validator();
  let left = 1;
  agent.beforeCall = (method) => {
    if (method === 'installArtifact' && left-- > 0) throw new RuntimeError(code, 'it failed');
  };
  expect(await agent.send(UPGRADE, fields)).toMatchObject({ outcome });
});
