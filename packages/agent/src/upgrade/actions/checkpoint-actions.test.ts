import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ArtifactKind, DataRestore, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { byRun } from '@hoodcloud/testkit/full-run';
import fc from 'fast-check';
import { pino } from 'pino';
import { expect, it, onTestFinished } from 'vitest';
import { signState, treeOf, writeFiles } from '../../testing/chain-data.ts';
import { ConfigAgent, type Fields } from '../../testing/upgrade/config-agent.ts';
import { sweepCheckpoints } from '../checkpoint-expiry.ts';
import { AttemptStore } from '../record/attempt-store.ts';

const { UPGRADE, COMPENSATE } = Operation;
const AUTO = { checkpoint: { mode: 'auto' } };
const DAMAGES = { checkpoint: { mode: 'auto', damageStatedBy: 'manifest' } };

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

it('never changes a key or a signing state, and restores everything else, in generated directories and crashes', async () => {
  const keys = fc.uniqueArray(signing, { minLength: 1, maxLength: 4 });
  const property = fc.asyncProperty(database, database, keys, fault, async (before, after, keyPaths, point) => {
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
  await fc.assert(property, { seed: 7, numRuns: byRun({ sample: 10, full: 300 }) });
}, 600_000);
