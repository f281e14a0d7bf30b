import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { ArtifactKind, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { isPermanentError } from '@hoodcloud/domain/attempt/failure-class';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { planRollback } from '../../local-cli/rollback/rollback-plan.ts';
import { ConfigAgent, type Fields } from '../../testing/upgrade/config-agent.ts';
import { AttemptStore, attemptInProgress } from '../record/attempt-store.ts';
import { StagedCommands } from './staged-commands.ts';

const PATH = '/etc/node/app.toml';
const appToml = (height: number) => `halt-height = ${height} # why\nhalt-time = 0\n`;
const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };

const staged = (height = 500): Fields => ({
  haltConfig: { path: PATH, format: 'toml', keys: [{ key: 'halt-height', valueJson: `${height}` }] },
});
const armed = (height = 500): Fields => ({ ...staged(height), activation: { height: BigInt(height) } });

let agent: ConfigAgent;
beforeEach(async () => {
  agent = await ConfigAgent.create({ [PATH]: appToml(0) });
});
afterEach(() => agent.dispose());

/** The node has read the file at its latest start. */
function expectRunning(height: number, starts: number): void {
  expect([agent.host.process?.configs, agent.starts()]).toEqual([`${PATH}=${appToml(height)}`, starts]);
  expect([agent.host.configs.get(PATH), agent.host.held]).toEqual([appToml(height), false]);
}

it('is set with one restart when the node is armed, and cleared by the swap', async () => {
  await agent.send(Operation.STAGE, staged());
  expectRunning(0, 0);
  for (const fields of [armed(), armed(), staged(), armed()]) {
    expect(await agent.send(Operation.STAGE, fields)).toMatchObject(COMPLETED);
    expectRunning(500, 1);
  }
  expect(await agent.send(Operation.UPGRADE, staged())).toMatchObject({ ...COMPLETED, runningChecksum: agent.target });
  expectRunning(0, 2);
});

it('is cleared with one restart by a cancel', async () => {
  await agent.send(Operation.STAGE, armed());
  await agent.send(Operation.UNSTAGE, staged());
  expect(await agent.send(Operation.UNSTAGE, staged())).toMatchObject(COMPLETED);
  expectRunning(0, 2);
});

it('stays for the old binary after a failed swap, and a fixed release needs no restart', async () => {
  agent.host.behaviours.set(agent.target, 'crashes');
  await agent.send(Operation.STAGE, armed());
  expect(await agent.send(Operation.UPGRADE, staged())).toMatchObject({ outcome: Outcome.ROLLED_BACK });
  expect(await agent.send(Operation.STAGE, { ...armed(), attemptId: 'fixed' })).toMatchObject(COMPLETED);
  expectRunning(500, 3);
});

it('stays after a cancel if the node has halted', async () => {
  await agent.send(Operation.STAGE, armed());
  agent.host.log.push('ERR CONSENSUS FAILURE!!! err="halt per configuration height 500 time 0"');
  expect(await agent.send(Operation.UNSTAGE, staged())).toMatchObject(COMPLETED);
  expectRunning(500, 1);
});

it('moves to the height of a newer rollout, which a late cancel of the older one leaves alone', async () => {
  await agent.send(Operation.STAGE, armed());
  await agent.send(Operation.STAGE, { ...armed(600), attemptId: 'newer' });
  await agent.send(Operation.UNSTAGE, staged());
  expectRunning(600, 2);
  await agent.send(Operation.UNSTAGE, { ...staged(600), attemptId: 'newer' });
  expectRunning(0, 3);
});

it('does not start a node that somebody stopped', async () => {
  Object.assign(agent.host, { wanted: false, process: null });
  expect(await agent.send(Operation.STAGE, armed())).toMatchObject(COMPLETED);
  expect([agent.host.configs.get(PATH), agent.starts()]).toEqual([appToml(500), 0]);
});

it.each(['after:write_configs', 'after:stop_node', 'after:start_node'])(
  'survives a crash of the agent at %s',
  async (point) => {
    await agent.crashAt(point, Operation.STAGE, armed());
    expectRunning(500, 1);
    await agent.crashAt(point, Operation.UNSTAGE, staged());
    expectRunning(0, 2);
  },
);

it.each([
  ['moniker = "config.toml"\n', 'the file has no such key'],
  [appToml(400), 'it holds another height'],
])('is refused for %j', async (content, why) => {
  agent.host.configs.set(PATH, content);
  expect(await agent.send(Operation.STAGE, armed())).toMatchObject({
    errorCode: 'config_edit_refused',
    errorMessage: expect.stringContaining(`halt-height cannot be set in ${PATH}: ${why}`),
  });
  expect([agent.host.configs.get(PATH), agent.starts()]).toEqual([content, 0]);
});

it('waits for a good moment to stop, unless the height is near', async () => {
  const startsAtWait: number[] = [];
  agent.momentWait = async () => void startsAtWait.push(agent.starts());
  await agent.send(Operation.STAGE, { ...armed(), healthProbes: {} });
  await agent.send(Operation.UNSTAGE, { ...staged(), healthProbes: {}, haltHeightDue: true });
  expect(startsAtWait).toEqual([0]);
  expectRunning(0, 2);
});

it('is an attempt in progress while the node is stopped', async () => {
  let open: unknown;
  await agent.send(Operation.STAGE, armed(), async (point) => {
    if (point === 'after:stop_node') open = await attemptInProgress(agent.stateDir);
  });
  expect([open, await attemptInProgress(agent.stateDir)]).toMatchObject([{ binaryName: 'node' }, undefined]);
});

it('leaves an earlier patch as the attempt to roll back', async () => {
  const url = 'https://releases/patch';
  const patch = {
    attemptId: 'patch',
    artifact: { kind: ArtifactKind.FILE, url, checksum: agent.host.publish(url, 'patch') },
  };
  await agent.send(Operation.UPGRADE, patch);
  await agent.crashAt('after:stop_node', Operation.STAGE, armed());
  expect(await (await StagedCommands.open(agent.stateDir)).of('node')).toMatchObject({ attemptId: 'first' });
  const records = await AttemptStore.look(agent.stateDir, () => undefined).list();
  expect(planRollback(records, null, () => false)).toMatchObject({ kind: 'go_back', record: { attemptId: 'patch' } });
  expect(await agent.send(Operation.COMPENSATE, patch)).toMatchObject({ outcome: Outcome.ROLLED_BACK });
});

it('is cleared by the next command if the first ended before the stop', async () => {
  await agent.send(Operation.STAGE, armed());
  const failed = await agent.send(Operation.UNSTAGE, staged(), async (point) => {
    if (point === 'after:write_configs') throw new Error('made to fail');
  });
  expect(isPermanentError(failed.errorCode)).toBe(false);
  expectRunning(500, 1);
  await agent.send(Operation.UNSTAGE, staged());
  expectRunning(0, 2);
});

it('finishes a restart that 0.3.0 left half done', async () => {
  const { checksum } = agent.host.process;
  Object.assign(agent.host, { wanted: false, held: true, process: null });
  agent.host.configs.set(PATH, appToml(500));
  const artifact = { kind: 'ARTIFACT_KIND_FILE', url: 'https://releases/new', checksum: agent.target };
  const names = { attemptId: 'first', binaryName: 'node' };
  const step = (name, state) => ({ name, state, startedAtMs: 1, durationMs: 0, errorMessage: null });
  const steps = [step('write_configs', 'executed'), step('stop_node', 'intended')];
  const record = {
    ...{ format: 1, ...names, createdAtMs: 1, outcome: null, operations: {}, logTail: [], confirmed: false },
    payload: { ...names, ...staged(), operation: 'OPERATION_UPGRADE', artifact, activation: { height: '500' } },
    before: {
      wantedRunning: true,
      crashed: false,
      mainPid: 1,
      mainPidStartedAt: 1,
      installedChecksum: checksum,
      runningChecksum: checksum,
    },
    progress: { direction: 'forward', steps, installedChecksum: checksum, failure: null },
  };
  const restart = {
    path: PATH,
    edit: { format: 'toml', keys: [{ path: ['halt-height'], value: 500 }] },
    previous: 0,
    record,
  };
  const folder = join(agent.dataDir, '.upgrade-backup');
  await mkdir(folder, { recursive: true });
  await writeFile(
    join(folder, 'halt-height.node.json'),
    JSON.stringify({ attemptId: 'first', height: 500, cleared: 0, open: { sets: true, restart } }),
  );
  await agent.resume();
  await agent.resume();
  expectRunning(500, 1);
  expect(agent.host.process.checksum).toBe(checksum);
  await agent.send(Operation.UNSTAGE, staged());
  expectRunning(0, 2);
});

it('is neither set nor cleared by a restart that would start another binary', async () => {
  const { host } = agent;
  const running = host.installed;
  const afterMakeInstall = async (operation: Operation, fields: Fields) => {
    host.installed = host.publish('https://releases/built', 'built on the host');
    expect(await agent.send(operation, fields)).toMatchObject({ errorCode: 'binary_replaced' });
    host.installed = running;
  };
  await afterMakeInstall(Operation.STAGE, armed());
  await agent.send(Operation.STAGE, armed());
  await afterMakeInstall(Operation.UNSTAGE, staged());
  expectRunning(500, 1);
});

describe('a node that is at the fork while its height is set', () => {
  const HALT = 'panic: Failed to process committed block (500:A24A): halt per configuration height 500 time 0';

  /** The old binary exits whenever it has read a height. */
  function exitsWith(line: string): void {
    const { host } = agent;
    const old = host.installed;
    host.onStart = (checksum) => {
      const exits = checksum === old && host.configs.get(PATH) !== appToml(0);
      host.behaviours.set(old, exits ? 'crashes' : 'runs');
      if (exits) host.log.push(line);
    };
  }

  async function expectHaltedThenSwapped(): Promise<void> {
    expect([agent.host.configs.get(PATH), agent.host.process]).toEqual([appToml(500), null]);
    expect(await (await StagedCommands.open(agent.stateDir)).of('node')).toMatchObject({ attemptId: 'first' });
    expect(await agent.send(Operation.UPGRADE, staged())).toMatchObject({
      ...COMPLETED,
      runningChecksum: agent.target,
    });
    expect(agent.host.configs.get(PATH)).toBe(appToml(0));
  }

  it('keeps it if the node halts as soon as it has started', async () => {
    exitsWith(HALT);
    expect(await agent.send(Operation.STAGE, armed())).toMatchObject(COMPLETED);
    await expectHaltedThenSwapped();
  });

  it.each(['after:write_configs', 'after:stop_node', 'before:start_node'])(
    'keeps it after a power loss at %s that lasts through the fork',
    async (point) => {
      await agent.dieAt(point, Operation.STAGE, armed());
      exitsWith(HALT);
      if (agent.host.process) agent.host.crash();
      await agent.resume();
      expect(agent.host.configs.get(PATH)).toBe(appToml(500));
      expect(await agent.send(Operation.STAGE, armed())).toMatchObject(COMPLETED);
      await expectHaltedThenSwapped();
    },
  );

  it('keeps it if the stop of the halted node fails', async () => {
    const failed = await agent.send(Operation.STAGE, armed(), async (point) => {
      if (point !== 'after:stop_node') return;
      agent.host.log.push(HALT);
      throw new Error('made to fail');
    });
    expect(failed).toMatchObject({ errorCode: 'config_edit_refused' });
    expectRunning(500, 1);
  });

  it.each(['panic: invalid app.toml', HALT.replaceAll('500', '400')])('takes it back after "%s"', async (line) => {
    exitsWith(line);
    expect(await agent.send(Operation.STAGE, armed())).toMatchObject({ errorCode: 'config_edit_refused' });
    expectRunning(0, 2);
  });

  it.each([
    [500, 500, 1],
    [501, 0, 0],
  ])('with block %i, is armed with the height %i after %i restarts', async (block, height, starts) => {
    const rpc = createServer((_, response) => response.end(`{"latest_block_height":"${block}"}`)).listen(
      0,
      '127.0.0.1',
    );
    onTestFinished(() => void rpc.close());
    await once(rpc, 'listening');
    await mkdir(join(agent.dataDir, 'config'), { recursive: true });
    await writeFile(
      join(agent.dataDir, 'config/config.toml'),
      `[rpc]\nladdr = "tcp://127.0.0.1:${rpc.address().port}"`,
    );
    expect(await agent.send(Operation.STAGE, armed())).toMatchObject(COMPLETED);
    expectRunning(height, starts);
  });
});
