import { ArtifactKind, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { checksumOf } from '../host/file-hash.ts';
import { ConfigAgent, type Fields } from '../testing/upgrade/config-agent.ts';

const PATH = '/etc/node/config.toml';
const MINE = 'moniker = "mine" # kept\r\nold = 0x10\r\n[consensus]\r\ntimeout = "5s"\r\n';
const EDITED = 'moniker = "mine" # kept\r\n[consensus]\r\ntimeout = "1s"\r\nnew = true\r\n';
const KEYS = [
  { key: 'consensus.timeout', valueJson: '"1s"' },
  { key: 'consensus.new', valueJson: 'true' },
  { key: 'old', valueJson: '' },
];
const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };

let agent: ConfigAgent;
beforeEach(async () => {
  agent = await ConfigAgent.create({ [PATH]: MINE });
});
afterEach(() => agent.dispose());

const config = () => agent.host.configs.get(PATH);
const renameByHand = () => agent.host.configs.set(PATH, config()?.replace('"mine"', '"renamed"') ?? '');
const edit = (keys = KEYS, lastWrittenChecksum = ''): Fields => ({
  configEdits: [{ path: PATH, format: 'toml', keys, lastWrittenChecksum }],
});
const template: Fields = { configFiles: [{ path: PATH, content: Buffer.from('moniker = "node"\n') }] };

function rollBack(lastWrittenChecksum = '', path = PATH) {
  const artifact = { kind: ArtifactKind.FILE, url: 'old', checksum: agent.host.publish('old', 'old binary') };
  const configFiles = [{ path, restoreAttemptId: 'first', lastWrittenChecksum }];
  return agent.send(Operation.UPGRADE, { attemptId: 'rollback', artifact, configFiles });
}

describe('an edit by key', () => {
  it('is in place when the new version starts, and a rollback restores the exact bytes', async () => {
    expect(await agent.send(Operation.UPGRADE, edit())).toMatchObject(COMPLETED);
    expect(agent.host.process?.configs).toBe(`${PATH}=${EDITED}`);
    expect(await rollBack()).toMatchObject(COMPLETED);
    expect(agent.host.process?.configs).toBe(`${PATH}=${MINE}`);
  });

  it.each([
    ['one of its keys', edit(), '"1s"', [`consensus.timeout in ${PATH}`]],
    ['only another key', edit(), '"mine"', []],
    ['a file that was written whole', template, '"node"', [PATH]],
  ])('reports what is lost if the node rewrites %s as it starts', async (_, fields, value, rewrittenConfigs) => {
    const result = await agent.send(Operation.UPGRADE, fields, async (point) => {
      if (point === 'after:reload_daemon') agent.host.configs.set(PATH, config()?.replace(value, '"other"') ?? '');
    });
    expect(result).toMatchObject({ ...COMPLETED, rewrittenConfigs });
  });

  it('finds a relative path in the data directory, in the upgrade and in its rollback', async () => {
    const path = 'config/config.toml';
    const onHost = `${agent.dataDir}/${path}`;
    agent.host.configs.set(onHost, MINE);
    const configEdits = [{ path, format: 'toml', keys: KEYS }];
    expect(await agent.send(Operation.UPGRADE, { configEdits })).toMatchObject(COMPLETED);
    expect(agent.host.configs.get(onHost)).toBe(EDITED);
    expect(await rollBack('', path)).toMatchObject(COMPLETED);
    expect(agent.host.configs.get(onHost)).toBe(MINE);
  });

  it('keeps what the operator changes during the download, also when the release fails', async () => {
    agent.host.behaviours.set(agent.target, 'crashes');
    const result = await agent.send(Operation.UPGRADE, edit(), async (point) => {
      if (point === 'after:acquire_artifact') renameByHand();
    });
    expect(result).toMatchObject({ outcome: Outcome.ROLLED_BACK, errorCode: 'start_failed' });
    expect(config()).toBe(MINE.replace('"mine"', '"renamed"'));
  });

  it('is reverted key by key if the operator has changed the file since', async () => {
    await agent.send(Operation.UPGRADE, edit(KEYS, checksumOf(MINE)));
    renameByHand();
    expect(await rollBack(checksumOf(EDITED))).toMatchObject(COMPLETED);
    expect(config()).toBe(MINE.replace('"mine"', '"renamed"'));
  });

  it('is reverted together with the edits of later upgrades', async () => {
    await agent.send(Operation.UPGRADE, edit());
    await agent.send(Operation.UPGRADE, { attemptId: 'second', ...edit([{ key: 'later', valueJson: '1' }]) });
    await rollBack();
    expect(config()).toBe(MINE);
  });

  it('is reverted to the backup if the file no longer parses', async () => {
    await agent.send(Operation.UPGRADE, edit());
    agent.host.configs.set(PATH, '[broken');
    expect(await agent.send(Operation.COMPENSATE, edit())).toMatchObject({ outcome: Outcome.ROLLED_BACK });
    expect(config()).toBe(MINE);
  });

  it.each(['before:write_configs', 'after:write_configs', 'after-undo:write_configs'])(
    'is undone exactly after a crash of the agent at %s',
    async (point) => {
      agent.host.behaviours.set(agent.target, 'crashes');
      expect(await agent.crashAt(point, Operation.UPGRADE, edit())).toMatchObject({ outcome: Outcome.ROLLED_BACK });
      expect(agent.host.process?.configs).toBe(`${PATH}=${MINE}`);
    },
  );

  it.each([
    [edit([{ key: 'moniker.first', valueJson: '1' }]), `moniker.first cannot be set in ${PATH}: moniker is a value`],
    [
      { configEdits: [{ path: '/etc/none.toml', format: 'toml', keys: KEYS }] },
      '/etc/none.toml cannot be edited: it does not exist',
    ],
  ])('is refused before the stop if it cannot be made', async (fields, message) => {
    for (const operation of [Operation.STAGE, Operation.UPGRADE]) {
      const result = await agent.send(operation, fields);
      expect(result).toMatchObject({
        errorCode: 'config_edit_refused',
        errorMessage: expect.stringContaining(message),
      });
    }
    expect(agent.host.journal).toEqual([]);
  });

  it("does not make the operator's file count as written, but keeps a written one so", async () => {
    expect((await agent.send(Operation.UPGRADE, edit()))?.configChecksums).toEqual({});
    const again = edit([{ key: 'consensus.new', valueJson: '' }], checksumOf(EDITED));
    const result = await agent.send(Operation.UPGRADE, { attemptId: 'second', ...again });
    expect(result?.configChecksums).toEqual({ [PATH]: checksumOf(config() ?? '') });
  });
});

describe('the first write of a whole file', () => {
  it("is reported, and after a rollback the file is the operator's again", async () => {
    const result = await agent.send(Operation.UPGRADE, template);
    expect(result?.configDrifts).toMatchObject([
      { path: PATH, firstWrite: true, overwritten: true, places: '1-4', diff: [] },
    ]);
    const undone = await rollBack(result?.configChecksums[PATH]);
    expect([undone?.unmanagedConfigs, undone?.configChecksums, config()]).toEqual([[PATH], {}, MINE]);
  });

  it('is refused on request, unless there is nothing to lose', async () => {
    const strict = { ...template, refuseFirstWrite: true };
    expect(await agent.send(Operation.UPGRADE, strict)).toMatchObject({
      errorCode: 'config_drift',
      errorMessage: expect.stringContaining(`${PATH} was not written by an upgrade`),
    });
    expect([agent.host.journal, config()]).toEqual([[], MINE]);
    agent.host.configs.delete(PATH);
    expect(await agent.send(Operation.UPGRADE, { ...strict, attemptId: 'second' })).toMatchObject({
      ...COMPLETED,
      configDrifts: [],
    });
  });
});
