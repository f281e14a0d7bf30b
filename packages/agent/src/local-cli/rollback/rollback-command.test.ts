import { readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { longTest } from '@hoodcloud/testkit/long-test';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { nodeStart, nodeStop } from '../../app/node-commands.ts';
import { intentFile } from '../../lifecycle/state-file.ts';
import { lockAgent } from '../../state/agent-lock.ts';
import { writeFiles } from '../../testing/chain-data.ts';
import { ProcessHost } from '../../testing/process-host.ts';
import { checkpointsText, deleteCheckpoint, listCheckpoints } from '../status/checkpoint-list.ts';
import { rollbackCommand } from './rollback-command.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let host: ProcessHost;
let said: string[];
beforeEach(async () => {
  host = await ProcessHost.make();
  said = [];
});
afterEach(() => host.dispose());

const ASKED = { component: null, attempt: null, yes: false, keepData: false, dryRun: false, json: false };

function rollBack(options: Partial<typeof ASKED> = {}, answer: string | null = null) {
  const say = (text: string) => said.push(text);
  return rollbackCommand(host.config, { ...ASKED, ...options }, { out: say, note: say, ask: async () => answer });
}

const runningNow = () => host.gateway.all('heartbeat').at(-1)?.components[0]?.runningChecksum;

longTest('is performed by the running agent without a download, and reported to the gateway', async () => {
  await host.startAgent();
  const old = runningNow();
  expect(await host.upgrade('attempt-1')).toMatchObject({ outcome: Outcome.COMPLETED });
  await host.releases.close();
  expect(await rollBack({}, 'y')).toBe(0);
  expect(said[0]).toContain('The running agent performs the rollback.');
  expect(said[0]).toMatch(/Installed {2}v2\.0\.0 .*\nRestores {3}v1\.0\.0 /);
  expect(said.at(-1)).toMatch(/✓ node runs v1\.0\.0 .* again, .* s from stop to process start/);
  expect(await host.file('etc', 'config.toml')).toBe('peers = 10\n');
  expect(await host.resultOf('by-hand.node')).toMatchObject({ outcome: Outcome.COMPLETED, runningChecksum: old });
  await expect.poll(runningNow, { timeout: 30_000 }).toBe(old);
  expect((await stat(join(host.config.state_dir, 'hand.sock'))).mode & 0o777).toBe(0o600);
});

longTest('is performed by the command when agent and control plane are down, and reported later', async () => {
  await host.startAgent();
  const old = runningNow();
  await host.upgrade('attempt-1');
  await host.stopAgent();
  await host.releases.close();
  expect(await rollBack({ yes: true })).toBe(0);
  expect(said[0]).toContain('this command performs the rollback');
  expect(await host.file('etc', 'config.toml')).toBe('peers = 10\n');
  await host.startAgent();
  expect(await host.resultOf('by-hand.node')).toMatchObject({ outcome: Outcome.COMPLETED, runningChecksum: old });
  expect(runningNow()).toBe(old);
});

it('does nothing without confirmation, or without a terminal', async () => {
  await host.startAgent();
  await host.upgrade('attempt-1');
  for (const answer of [null, '', 'n'])
    await expect(rollBack({}, answer)).rejects.toMatchObject({ code: 'not_agreed' });
  expect(await rollBack({ dryRun: true })).toBe(0);
  expect(await host.file('etc', 'config.toml')).toBe('peers = 100\n');
});

it('goes back across a fork only if that is acknowledged, also from a later patch', async () => {
  await host.startAgent();
  await host.upgrade('attempt-1', 'runs', { fork: { height: 500n, planName: 'v2' } });
  await host.upgrade('attempt-2', 'runs', { configFiles: [] });
  expect(await rollBack({ dryRun: true })).toBe(0);
  expect(said.join()).not.toContain('fork');
  const across = { attempt: 'attempt-1', yes: true };
  await expect(rollBack(across)).rejects.toMatchObject({
    code: 'not_agreed',
    message: expect.stringMatching(/fork at height 500.*--acknowledge-state-risk/),
  });
  expect(said.at(-1)).toContain('cannot follow the chain');
  expect(await rollBack({ ...across, acknowledgeStateRisk: true })).toBe(0);
  expect(await host.file('etc', 'config.toml')).toBe('peers = 10\n');
});

describe('across a fork by halt height', () => {
  const ACROSS = { yes: true, acknowledgeStateRisk: true };
  const config = (height: number, peers: number) => `halt-height = ${height}\npeers = ${peers}\n`;

  beforeEach(async () => {
    const path = join(host.folder, 'etc', 'config.toml');
    const edit = (key: string, valueJson: string) => ({ path, format: 'toml', keys: [{ key, valueJson }] });
    await writeFile(path, config(500, 10));
    await host.startAgent();
    const swap = { fork: { height: 500n }, haltConfig: edit('halt-height', '500'), configEdits: [edit('peers', '99')] };
    await host.upgrade('attempt-1', 'runs', { ...swap, configFiles: [] });
  });

  it('sets the height again, and says so first', async () => {
    expect(await rollBack(ACROSS)).toBe(0);
    expect(said[0]).toMatch(/halt height 500 is set again.*--clear-halt-height/);
    expect(await host.file('etc', 'config.toml')).toBe(config(500, 10));
  });

  it('leaves only the height out on request, and can be rolled back itself', async () => {
    expect(await rollBack({ ...ACROSS, clearHaltHeight: true, json: true })).toBe(0);
    expect(await host.file('etc', 'config.toml')).toBe(config(0, 10));
    expect(await rollBack({ ...ACROSS, attempt: JSON.parse(said.at(-1)).attempt_id })).toBe(0);
    expect(await host.file('etc', 'config.toml')).toBe(config(0, 99));
  });

  it('refuses that request for a later patch', async () => {
    await host.upgrade('attempt-2', 'runs', { configFiles: [] });
    await expect(rollBack({ ...ACROSS, clearHaltHeight: true })).rejects.toThrow(/restores no halt height/);
  });
});

it("goes back from a fork's release that has stayed installed only when the risk is acknowledged", async () => {
  await host.startAgent();
  const old = runningNow();
  const swap = { fork: { height: 500n, planName: 'v2' }, configFiles: [] };
  expect(await host.upgrade('attempt-1', 'crashes', swap)).toMatchObject({ outcome: Outcome.FAILED_ROLLBACK });

  const script = await host.file('node.sh');
  await writeFile(join(host.folder, 'node.sh'), `sleep 3\n${script}`);
  await expect(nodeStart(host.config, 'node')).rejects.toMatchObject({ code: 'start_failed' });

  await expect(rollBack({ yes: true })).rejects.toMatchObject({ code: 'not_agreed' });
  expect(await rollBack({ yes: true, acknowledgeStateRisk: true })).toBe(0);
  await vi.waitUntil(() => runningNow() === old, { timeout: 30_000 });
});

longTest('leaves it to an agent that was started between the question and the answer', async () => {
  await host.startAgent();
  await host.upgrade('attempt-1');
  await host.stopAgent();
  const starting = { out: () => undefined, note: () => undefined };
  const ask = async () => {
    expect(await lockAgent(host.config.state_dir)).not.toBeNull();
    return 'y';
  };
  await expect(rollbackCommand(host.config, ASKED, { ...starting, ask })).rejects.toMatchObject({
    code: 'changed_meanwhile',
  });
  expect(await host.file('etc', 'config.toml')).toBe('peers = 100\n');
});

it('changes nothing in a dry run without the agent, not even a damaged record', async () => {
  await host.startAgent();
  await host.upgrade('attempt-1');
  await host.stopAgent();
  const attempts = join(host.config.state_dir, 'attempts');
  await writeFile(join(attempts, 'damaged.json'), '{');
  const before = await readdir(attempts);
  expect(await rollBack({ dryRun: true })).toBe(0);
  expect(await readdir(attempts)).toEqual(before);
});

const DAMAGES = { checkpoint: { mode: 'auto', damageStatedBy: 'preset' } };

it('restores the checkpoint that heartbeats and the host list', async () => {
  writeFiles(host.folder, { 'data/schema': '1' });
  await host.startAgent();
  await host.upgrade('attempt-1', 'runs', DAMAGES);
  writeFiles(host.folder, { 'data/schema': '2' });
  const reported = () => host.gateway.all('heartbeat').at(-1)?.components[0]?.checkpoints;
  await expect.poll(reported, { timeout: 30_000 }).toMatchObject([{ attemptId: 'attempt-1' }]);
  expect(checkpointsText(await listCheckpoints([host.config]))).toContain('node  can be restored');
  expect(await rollBack({ yes: true })).toBe(0);
  expect(said[0]).toContain('Chain data is restored from the checkpoint');
  expect(await host.file('data', 'schema')).toBe('1');
  await deleteCheckpoint([host.config], 'attempt-1');
  expect(await listCheckpoints([host.config])).toEqual([]);
});

it.each(['runs', 'crashes'] as const)(
  'needs --keep-data without a checkpoint, after a release that %s',
  async (behaviour) => {
    await host.startAgent();
    await host.upgrade('attempt-1', behaviour, { checkpoint: { ...DAMAGES.checkpoint, mode: 'off' } });
    expect(await rollBack({ yes: true })).toBe(1);
    expect(said.at(-1)).toContain('--keep-data');
    expect(await rollBack({ yes: true, keepData: true })).toBe(0);
    expect(said.at(-1)).toMatch(/✓ node runs v1/);
  },
);

it.each([
  ['stopped', 0, /^✓ .* left stopped because it was stopped/],
  ['unconfirmed', 1, /^✗ .* left stopped because .* has not confirmed/],
])('says why a node that is %s stays down, and exits with %d', async (state, exitCode, text) => {
  await host.startAgent();
  await host.upgrade('attempt-1');
  await host.stopAgent();
  await nodeStop(host.config, 'node', true);
  await intentFile(host.config.state_dir, 'node').write({ state, sinceMs: Date.now() });
  expect([await rollBack({ yes: true }), said.at(-1)]).toEqual([exitCode, expect.stringMatching(text)]);
});
