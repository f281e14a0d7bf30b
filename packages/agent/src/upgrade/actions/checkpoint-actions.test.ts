import { closeSync, existsSync, openSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ArtifactKind, DataRestore, HookPoint, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { byRun } from '@hoodcloud/testkit/full-run';
import * as fc from 'fast-check';
import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Checkpoints } from '../../checkpoint/checkpoints.ts';
import * as freeSpace from '../../host/free-space.ts';
import { signState, treeOf, writeFiles } from '../../testing/chain-data.ts';
import { ConfigAgent, type Fields } from '../../testing/upgrade/config-agent.ts';
import { sweepCheckpoints } from '../checkpoint-expiry.ts';
import { AttemptStore } from '../record/attempt-store.ts';

const { UPGRADE, COMPENSATE } = Operation;
const AUTO = { checkpoint: { mode: 'auto' } };
const DAMAGES = { checkpoint: { mode: 'auto', damageStatedBy: 'manifest' } };
const FORK = { fork: { height: 100n } };
const MIGRATE = {
  name: 'migrate',
  point: HookPoint.AFTER_INSTALL,
  command: ['{binary}', 'up'],
  undo: ['{binary}', 'down'],
  timeoutMs: 5_000,
};
const UNMIGRATE = {
  ...MIGRATE,
  point: HookPoint.BEFORE_INSTALL,
  command: ['{binary}', 'down'],
  undo: ['{binary}', 'up'],
  inRollback: true,
};

/** The new release converts the database, and the old one spoils a converted one. */
async function migratingNode() {
  const agent = await ConfigAgent.create({});
  onTestFinished(() => agent.dispose());
  const { host, dataDir } = agent;
  const release = (name: string) => ({
    kind: ArtifactKind.FILE,
    url: `https://releases/${name}`,
    checksum: host.publish(`https://releases/${name}`, `${name} binary`),
  });
  const old = release('old');
  const schema = () => readFileSync(join(dataDir, 'schema'), 'utf8');
  writeFiles(dataDir, { schema: '1' });
  host.onStart = (checksum) => {
    if (checksum !== old.checksum) writeFiles(dataDir, { schema: '2' });
    else if (schema() !== '1') writeFiles(dataDir, { schema: 'spoiled' });
  };
  const back: Fields = { ...DAMAGES, attemptId: 'back', undoesAttemptId: 'first', artifact: old };
  return { agent, host, schema, release, old, back };
}

it('restores the data before the old release starts after a crash', async () => {
  const { agent, host, schema } = await migratingNode();
  host.behaviours.set(agent.target, 'crashes');
  expect(await agent.send(UPGRADE, DAMAGES)).toMatchObject({
    outcome: Outcome.ROLLED_BACK,
    errorMessage: expect.stringContaining('restored from its checkpoint'),
  });
  expect(schema()).toBe('1');
});

it('keeps the node down on the new release without a checkpoint, until a fixed release starts it', async () => {
  const { agent, host, schema, release } = await migratingNode();
  await agent.send(UPGRADE, DAMAGES);
  await agent.checkpoints().delete('first');
  expect(await agent.send(COMPENSATE, {})).toMatchObject({
    outcome: Outcome.FAILED_ROLLBACK,
    errorMessage: expect.stringContaining('the node stays down'),
  });
  expect([host.process, host.installed, schema()]).toEqual([null, agent.target, '2']);
  const fixed = release('fixed');
  await agent.send(UPGRADE, { attemptId: 'second', artifact: fixed });
  expect(host.process?.checksum).toBe(fixed.checksum);
});

it('keeps a checkpoint that the data depends on while a failed undo has the node down', async () => {
  const { agent } = await migratingNode();
  await agent.send(UPGRADE, DAMAGES);
  const store = await AttemptStore.open(agent.stateDir, () => undefined);
  const record = await store.load('first');
  const checkpoints = agent.checkpoints();
  const isKeptForAYear = async (runs: boolean) => {
    agent.host.process = null;
    if (runs) agent.host.spawn();
    await store.save({ ...record, outcome: 'failed_rollback' });
    const now = () => Date.now() + 365 * 86_400_000;
    await sweepCheckpoints({ store, log: pino({ level: 'silent' }), now }, { ...agent.service().parts, checkpoints });
    return (await checkpoints.list()).some(({ state }) => state === 'ready');
  };
  expect([await isKeptForAYear(false), await isKeptForAYear(true)]).toEqual([true, false]);
});

it('does not start a node that its operator had stopped, when a fixed release follows a refused undo', async () => {
  const { agent, host, release } = await migratingNode();
  host.wanted = false;
  host.process = null;
  await agent.send(UPGRADE, DAMAGES);
  await agent.checkpoints().delete('first');
  expect((await agent.send(COMPENSATE, {}))?.errorMessage).toContain('the node stays down');
  const fixed = release('fixed');
  await agent.send(UPGRADE, { attemptId: 'second', artifact: fixed });
  expect([host.installed, agent.starts()]).toEqual([fixed.checksum, 0]);
});

it.for([true, false])('starts a kept-down node unless it was started and stopped by hand: %s', async (byHand) => {
  const { agent, host, release } = await migratingNode();
  await agent.send(UPGRADE, DAMAGES);
  await agent.checkpoints().delete('first');
  await agent.send(COMPENSATE, {});
  if (byHand) {
    host.wanted = true;
    host.spawn();
  }
  await agent.watch();
  host.wanted = false;
  host.process = null;
  const fixed = release('fixed');
  const result = await agent.send(UPGRADE, { attemptId: 'second', artifact: fixed });
  expect([host.installed, result?.leftStopped, host.process === null]).toEqual([fixed.checksum, byHand, byHand]);
});

it.each([
  ['that needs no data restored', AUTO, Outcome.COMPLETED],
  ['whose old release would damage the data', DAMAGES, Outcome.ROLLED_BACK],
])('meets a moved data directory with a rollback %s', async (_, policy, outcome) => {
  const { agent, back } = await migratingNode();
  await agent.send(UPGRADE, policy);
  agent.differences.push({ text: 'the data has moved', breaks: 'checkpoint' });
  expect(await agent.send(UPGRADE, { ...back, ...policy })).toMatchObject({ outcome });
});

it('goes on without a checkpoint and says so, unless one is required', async () => {
  const { agent, host, old } = await migratingNode();
  const required = await agent.send(UPGRADE, { attemptId: 'strict', checkpoint: { mode: 'required', paths: ['db'] } });
  expect([required?.errorCode, agent.starts()]).toEqual(['no_checkpoint', 0]);
  const done = await agent.send(UPGRADE, { checkpoint: { mode: 'auto', paths: ['db'] } });
  expect(done?.steps[3]?.errorMessage).toContain('no checkpoint: no chain data');
  expect((await agent.send(COMPENSATE, {}))?.errorMessage).toContain('the chain data was not restored');
  expect(host.process?.checksum).toBe(old.checksum);
});

it.each([
  ['an upgrade', 'auto', {}, Outcome.ROLLED_BACK],
  ['a fork', 'auto', FORK, Outcome.COMPLETED],
  ['a fork', 'required', FORK, Outcome.ROLLED_BACK],
])('settles %s whose checkpoint (%s) fails before or after the stop', async (_, mode, fields, outcome) => {
  for (const isAfterStop of [false, true]) {
    const { agent, host, old } = await migratingNode();
    const other = openSync(join(agent.dataDir, isAfterStop ? 'schema' : '.upgrade-checkpoint'), 'a');
    onTestFinished(() => closeSync(other));
    const result = await agent.send(UPGRADE, { ...fields, checkpoint: { mode } });
    expect([result?.outcome, result?.errorCode, host.process?.checksum]).toEqual(
      outcome === Outcome.COMPLETED ? [outcome, '', agent.target] : [outcome, 'no_checkpoint', old.checksum],
    );
  }
});

it.each([
  ['an undo', COMPENSATE, Outcome.ROLLED_BACK],
  ['a rollback', UPGRADE, Outcome.COMPLETED],
])('goes past the failed undo of a migration in %s only with a checkpoint', async (_, operation, outcome) => {
  for (const hasCheckpoint of [true, false]) {
    const { agent, host, schema, old, back } = await migratingNode();
    await agent.send(UPGRADE, { ...AUTO, hooks: [MIGRATE] });
    if (!hasCheckpoint) await agent.checkpoints().delete('first');
    host.commandEnds.push({ code: 1 });
    const result = await agent.send(operation, operation === UPGRADE ? { ...back, ...AUTO, hooks: [UNMIGRATE] } : {});
    expect([result?.outcome, schema(), host.process?.checksum]).toEqual(
      hasCheckpoint ? [outcome, '1', old.checksum] : [Outcome.FAILED_ROLLBACK, '2', undefined],
    );
    expect([result, ...(result?.steps ?? [])].map((one) => one?.errorMessage).join()).toContain('exited with status 1');
  }
});

it.each([
  [COMPENSATE, 'before-undo:take_checkpoint'],
  [UPGRADE, 'before:restore_checkpoint'],
])('starts nothing on half-migrated data if the checkpoint vanishes (%i, %s)', async (operation, point) => {
  const { agent, host, back } = await migratingNode();
  await agent.send(UPGRADE, { ...AUTO, hooks: [MIGRATE] });
  host.commandEnds.push({ code: 1 });
  const fields = operation === UPGRADE ? { ...back, ...AUTO, hooks: [UNMIGRATE] } : {};
  const result = await agent.send(operation, fields, async (reached) => {
    if (reached === point) await agent.checkpoints().delete('first');
  });
  expect([result?.outcome, host.process]).toEqual([Outcome.FAILED_ROLLBACK, null]);
});

it.each([
  ['an upgrade', {}, ['ready']],
  ['a fork', FORK, []],
])('weighs the checkpoint against a nearly full disk during the health check of %s', async (_, fields, left) => {
  const { agent } = await migratingNode();
  await agent.send(UPGRADE, { ...AUTO, ...fields });
  const store = await AttemptStore.open(agent.stateDir, () => undefined);
  const { stateDir, dataDir } = agent;
  const checkpoints = new Checkpoints({ stateDir: join(stateDir, 'checkpoints'), dataDir, minFreeGb: 1e6 });
  await sweepCheckpoints({ store, log: pino({ level: 'silent' }), now: Date.now }, { checkpoints });
  expect((await checkpoints.list()).map(({ state }) => state)).toEqual(left);
});

it('refuses before the stop if a promised checkpoint has become impossible, until a plan says so', async () => {
  const { agent } = await migratingNode();
  expect((await agent.plan(AUTO)).notes.join()).toContain('Checkpoint by');
  rmSync(join(agent.dataDir, 'schema'));
  expect([(await agent.send(UPGRADE, AUTO))?.errorCode, agent.starts()]).toEqual(['no_checkpoint', 0]);
  expect((await agent.plan(AUTO)).notes.join()).toContain('No checkpoint');
  expect((await agent.send(UPGRADE, { ...AUTO, attemptId: 'second' }))?.outcome).toBe(Outcome.COMPLETED);
});

it.each([
  ['fails an upgrade', {}, 'no_checkpoint'],
  ['does not keep a node from its fork', FORK, ''],
])('a copy that hangs %s', async (_, fields, errorCode) => {
  const { agent } = await migratingNode();
  writeFileSync(join(agent.stateDir, 'cp'), '#!/bin/sh\nexec sleep 600\n', { mode: 0o755 });
  vi.stubEnv('PATH', `${agent.stateDir}:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const result = await agent.send(UPGRADE, { ...fields, checkpoint: { mode: 'auto', timeoutMs: 300 } });
  expect([result?.errorCode, await agent.checkpoints().list()]).toEqual([errorCode, []]);
});

it('waits for a copy that takes longer than its budget, as long as it works', async () => {
  const { agent } = await migratingNode();
  const slow = '#!/bin/sh\nfor n in $(seq 30); do sleep 0.1; done\nexec /bin/cp "$@"\n';
  writeFileSync(join(agent.stateDir, 'cp'), slow, { mode: 0o755 });
  vi.stubEnv('PATH', `${agent.stateDir}:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await agent.send(UPGRADE, { checkpoint: { mode: 'auto', timeoutMs: 2_500 } });
  expect(await agent.checkpoints().list()).toMatchObject([{ state: 'ready' }]);
}, 60_000);

it('refuses a path outside the data directory from the control plane', async () => {
  const { agent } = await migratingNode();
  const result = await agent.send(UPGRADE, { checkpoint: { mode: 'auto', paths: [join(agent.dataDir, '..')] } });
  expect(result).toMatchObject({ outcome: Outcome.REFUSED, errorCode: 'invalid_payload' });
});

it('undoes a failed rollback together with its restore, and can try it again', async () => {
  const { agent, host, schema, old, back } = await migratingNode();
  await agent.send(UPGRADE, DAMAGES);
  writeFiles(agent.dataDir, { blocks: 'synced since' });
  host.behaviours.set(old.checksum, 'crashes');
  expect((await agent.send(UPGRADE, back))?.outcome).toBe(Outcome.ROLLED_BACK);
  expect(existsSync(join(agent.dataDir, 'blocks'))).toBe(true);
  host.behaviours.set(old.checksum, 'runs');
  expect((await agent.send(UPGRADE, { ...back, attemptId: 'again' }))?.outcome).toBe(Outcome.COMPLETED);
  expect([schema(), existsSync(join(agent.dataDir, 'blocks'))]).toEqual(['1', false]);
});

it('refuses a rollback before the stop once the checkpoint is gone, until the risk is accepted', async () => {
  const { agent, back } = await migratingNode();
  await agent.send(UPGRADE, DAMAGES);
  await agent.checkpoints().delete('first');
  expect([(await agent.send(UPGRADE, back))?.errorCode, agent.starts()]).toEqual(['checkpoint_gone', 1]);
  const accepted = await agent.send(UPGRADE, { ...back, attemptId: 'again', restoreData: DataRestore.IF_POSSIBLE });
  expect(accepted?.outcome).toBe(Outcome.COMPLETED);
});

const directory = fc.array(fc.constantFrom('data', 'state.db', 'a b', '-x', 'ü'), { maxLength: 3 });
const pathTo = (...names: string[]) =>
  fc.tuple(directory, fc.constantFrom(...names)).map((parts) => parts.flat().join('/'));
const database = fc.dictionary(pathTo('000001.ldb', '000002.sst', '000003.log', 'CURRENT', '--help'), fc.string(), {
  maxKeys: 8,
});
/** Known by their name, by the config (`configured`) and by their content (`by-flag`). */
const signing = pathTo(
  'priv_validator_state.json',
  'priv_validator_key.json',
  'validator-db/000001.ldb',
  'slashing_protection.sqlite-wal',
  'configured',
  'by-flag',
);
const around = (...points: string[]) => points.flatMap((point) => [`before${point}`, `after${point}`]);
const fault = fc.constantFrom(
  ...around(
    ':prepare_checkpoint',
    ':take_checkpoint',
    ':install_artifact',
    '-undo:start_node',
    '-undo:take_checkpoint',
    '-undo:stop_node',
    ':restore_checkpoint',
  ),
);

// Each seed has its own time limit, so that the full run needs no faster machine than the sample.
const SEEDS = Array.from({ length: byRun({ sample: 1, full: 30 }) }, (_, index) => 7 + index);

it.for(SEEDS)(
  'never changes a key or a signing state, and restores everything else, in generated directories and crashes (seed %i)',
  { timeout: 600_000 },
  async (seed, { signal }) => {
    const keys = fc.uniqueArray(signing, { minLength: 1, maxLength: 4 });
    const property = fc.property(database, database, keys, fault, async (before, after, keyPaths, point) => {
      signal.throwIfAborted(); // after a timeout, further cases would add their clean-up to other tests
      const { agent, host, old, back } = await migratingNode();
      const { dataDir } = agent;
      let height = 0;
      const identities = () =>
        keyPaths
          .map((path) => join(dataDir, path))
          .map((path) => [readFileSync(path, 'utf8'), statSync(path).ino, statSync(path).ctimeMs]);
      const sign = () => {
        height += 1;
        for (const path of keyPaths)
          writeFiles(dataDir, { [path]: path.endsWith('by-flag') ? signState(height) : `${height}` });
        return identities();
      };
      const data = () => Object.entries(treeOf(dataDir)).filter(([path]) => !keyPaths.includes(path));
      writeFiles(dataDir, {
        ...before,
        'config/config.toml': 'priv_validator_state_file = "/in/container/configured"\n',
      });
      let signed = sign();
      const atStop = data();
      const seen: unknown[] = [];
      const wanted: unknown[] = [];
      host.onStart = (checksum) => {
        seen.push(identities());
        wanted.push(signed);
        signed = sign();
        if (checksum === old.checksum) {
          seen.push(data());
          wanted.push(atStop);
          return;
        }
        for (const path of Object.keys(before).filter((one) => /ldb|sst/.test(one)))
          rmSync(join(dataDir, path), { force: true });
        writeFiles(dataDir, { ...after, schema: '2' });
      };
      if (point.endsWith('restore_checkpoint')) await agent.send(UPGRADE, AUTO);
      else host.behaviours.set(agent.target, 'crashes');
      await agent.crashAt(point, UPGRADE, point.endsWith('restore_checkpoint') ? back : AUTO);
      expect([host.process?.checksum, height, ...seen, identities()]).toEqual([old.checksum, 3, ...wanted, signed]);
    });
    await fc.assert(property, { seed, numRuns: 10 });
  },
);

it("counts the migration's space when it prepares a checkpoint, and again once it has taken it", async () => {
  const { agent, host, old } = await migratingNode();
  onTestFinished(() => void vi.restoreAllMocks());
  const prepare = vi.spyOn(Checkpoints.prototype, 'prepare');
  const take = vi.spyOn(Checkpoints.prototype, 'take');
  vi.spyOn(freeSpace, 'requireFreeSpace').mockImplementation(async (_, bytes) => {
    if (bytes === 1_000 && take.mock.calls.length > 0) throw new Error('the copy has filled the disk');
  });
  const result = await agent.send(UPGRADE, { ...AUTO, presetFreeBytes: 1_000n });
  expect([prepare.mock.calls[0]?.[1].migrationBytes, result?.errorCode, host.process?.checksum]).toEqual([
    1_000,
    'no_checkpoint',
    old.checksum,
  ]);
});
