import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { describe, expect, it } from 'vitest';
import { startService } from '../lifecycle/start-service.ts';
import { rulesFile } from '../lifecycle/state-file.ts';
import { AT_FORK, at, NAMED, STAYED_DOWN, validator } from '../testing/upgrade/validator-scene.ts';

const { UPGRADE } = Operation;

describe('a node that was given another key after its start', () => {
  async function standby() {
    const scene = await validator();
    await rulesFile(scene.agent.stateDir).write({ validator: false, bans: [] });
    let key: string | null = null;
    scene.agent.keys = { follow: async () => undefined, newKey: async () => key, nextKeys: async () => key && [key] };
    const copyKey = (copied: string | null = 'AA') => {
      key = copied;
    };
    return { ...scene, copyKey };
  }

  it('is refused by the plan and by the upgrade, and keeps running', async () => {
    const { agent, host, copyKey } = await standby();
    copyKey();
    expect(JSON.stringify(await agent.plan({}))).toContain('key_replaced');
    expect(await agent.send(UPGRADE, NAMED)).toMatchObject({ errorCode: 'key_replaced' });
    expect(host.journal).toEqual([]);
  });

  it.each([
    ['a fork', AT_FORK],
    ['a patch', NAMED],
  ])('gets the files of %s when it is down, and stays down', async (_, fields) => {
    const { agent, fail, copyKey } = await standby();
    copyKey();
    fail();
    expect(await agent.send(UPGRADE, fields)).toMatchObject(STAYED_DOWN);
    expect(agent.starts()).toBe(0);
  });

  it('is started neither by the upgrade nor by its undo if the key arrives while it is stopped', async () => {
    const { agent, copyKey } = await standby();
    const result = await agent.send(UPGRADE, {}, at('before:start_node', copyKey));
    expect(result).toMatchObject({ errorCode: 'key_replaced', leftStopped: true });
    expect(agent.starts()).toBe(0);
  });

  it('keeps the release of its fork if the key arrives in the swap, because the old one cannot run', async () => {
    const { agent, host, copyKey } = await standby();
    expect(await agent.send(UPGRADE, AT_FORK, at('before:start_node', copyKey))).toMatchObject(STAYED_DOWN);
    expect([agent.starts(), host.installed]).toEqual([0, agent.target]);
  });

  it('keeps it too if its start brings the key', async () => {
    const { agent, host } = await standby();
    const node = spawn('sleep', ['60']);
    const exited = once(node, 'exit');
    agent.keys.startCheck = () => async () => (agent.starts() > 0 ? { pid: node.pid, key: 'AA' } : 'unknown');
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject(STAYED_DOWN);
    expect([host.installed, await exited]).toEqual([agent.target, [null, 'SIGTERM']]);
  });

  it('is stopped at once and left down if its start brings the key', async () => {
    const { agent } = await standby();
    const node = spawn('sleep', ['60']);
    const exited = once(node, 'exit');
    agent.keys.startCheck = () => async () => (agent.starts() > 0 ? { pid: node.pid, key: 'AA' } : 'unknown');
    expect(await agent.send(UPGRADE, {})).toMatchObject({ errorCode: 'key_replaced', leftStopped: true });
    expect([agent.starts(), await exited]).toEqual([1, [null, 'SIGTERM']]);
  });

  it.each([
    ['another key than was confirmed', 'BB', {}, 'key_replaced'],
    ['the confirmed key', 'AA', {}, 'running'],
    ['any key, with --force', 'BB', { force: true }, 'running'],
  ])('is started by hand, and begins with %s', async (_, key, flags, expected) => {
    const { agent, stop, copyKey } = await standby();
    const node = spawn('sleep', ['5']);
    stop();
    copyKey();
    // A script starts the node long after the service counts as started.
    let looks = 0;
    const seen = (confirmed) => (confirmed.includes(key) ? 'own' : { pid: node.pid, key });
    agent.keys.startCheck = (confirmed) => async () => (looks++ < 5 ? 'unknown' : seen(confirmed));
    const service = agent.service();
    const status = service.parts.runtime.status.bind(service.parts.runtime);
    service.parts.runtime.status = async () => ({ ...(await status()), nodeProcess: null });
    const start = startService(service, {
      purpose: 'by_hand',
      wanted: null,
      budgets: { startMs: 5_000, stableMs: 0, toleratedRestarts: 0 },
      onProgress: () => void rulesFile(agent.stateDir).write({ validator: true, bans: [], checkedKeys: ['AA'] }),
      needsKeyCheck: true,
      ...flags,
    });
    expect(await start.catch(({ code }) => code)).toBe(expected);
    node.kill();
  });

  const BAN = { binaryName: 'node', holder: 'other', holderRuns: true };
  it.each([
    ['in use', { checkedKeys: ['AA'], bans: [BAN] }, true, 'duplicate_key', 1],
    ['free', { checkedKeys: ['AA'] }, true, 'running', 1],
    ['not checked', { checkedKeys: ['BB'] }, true, 'key_unconfirmed', 1],
    ['not checked, on a host of an earlier release', {}, false, 'running', 2],
  ])(
    'is started by hand only on the word of the control plane: %s',
    async (_, rules, needsKeyCheck, expected, notes) => {
      const { agent, stop, copyKey } = await standby();
      stop();
      copyKey();
      const said = [];
      const onProgress = (_, note) => {
        if (said.push(note) === 1) void rulesFile(agent.stateDir).write({ validator: true, bans: [], ...rules });
        agent.clockAheadMs = 60_000;
      };
      const budgets = { startMs: 5_000, stableMs: 0, toleratedRestarts: 0 };
      const start = startService(agent.service(), {
        purpose: 'by_hand',
        wanted: null,
        budgets,
        onProgress,
        needsKeyCheck,
      });
      expect([await start.catch(({ code }) => code), said.length]).toEqual([expected, notes]);
    },
  );

  it('runs its old release again if the upgrade itself has pointed it to the key', async () => {
    const { agent, host } = await standby();
    agent.keys.newKey = async () => (host.installed === agent.target ? 'AA' : null);
    const result = await agent.send(UPGRADE, {});
    expect(result).toMatchObject({ outcome: Outcome.ROLLED_BACK, errorCode: 'key_replaced', leftStopped: false });
    expect(agent.starts()).toBe(1);
  });
});
