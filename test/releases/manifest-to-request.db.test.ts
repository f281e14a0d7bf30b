import { readPayload } from '@hoodcloud/agent/upgrade/record/upgrade-request';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { UpgradePayload } from '@hoodcloud/contracts/wire/agent-v1';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { ChainFiles } from '@hoodcloud/controlplane/manifests/chain-files';
import { eventually } from '@hoodcloud/controlplane/testing/gateway/eventually';
import { GatewayFixture } from '@hoodcloud/controlplane/testing/gateway/gateway-fixture';
import { ApiFixture, TEST_PROFILE } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { sendUpgradeCommand } from '@hoodcloud/controlplane/testing/rollouts/single-steps';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { contentsOf } from '@hoodcloud/domain/release/target-artifact';
import { checksumOf, insertNode, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

const AUTO = { chain_profile_id: 'testchain', node_type: 'validator', upgrade_id: 'v2', strategy: 'rolling' };
const TARGET = { target_url: 'https://r.example/v2', target_checksum: checksumOf('b') };
const LIBRARY = { path: '../lib/libvm.so', url: 'https://r.example/libvm.so', checksum: checksumOf('c') };
const SIGNATURE = { format: 'openpgp', url: 'https://r.example/SUMS.asc', checksums_url: 'https://r.example/SUMS' };
const EDITS = [{ path: '/etc/node/app.toml', set: { 'zz.long-name': 1, a: 'x' }, remove: ['old'] }];
const CAPABLE = { agent_capabilities: [...AGENT_CAPABILITIES] };

let api: ApiFixture;
let fleet: GatewayFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  fleet = GatewayFixture.over(api.database);
});
beforeEach(async () => {
  await api.database.pool.query(
    "truncate active_chains; update rollouts set status = 'canceled'; update nodes set state = 'terminated'",
  );
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
  await api.writeConfig('testchain/runtime.yaml', 'runtime: { type: process }');
});
afterAll(async () => {
  await fleet.dispose();
  await api.dispose();
});

function writeManifest(fields: object): Promise<void> {
  const { strategy: _, ...named } = AUTO;
  const manifest = { ...named, binary_name: 'cometbft', target_version: 'v2.0.0', ...TARGET, ...fields };
  return api.writeConfig('upgrades/testchain/v2.yaml', JSON.stringify(manifest));
}

async function plan(fields: object): Promise<RolloutPlanView> {
  await writeManifest(fields);
  return (await api.call<RolloutPlanView>('POST', '/rollouts/plan', AUTO)).body;
}

type Row = Parameters<typeof insertRolloutNode>[3];

/** Creates a rollout from the manifest and returns the command of an attempt, as it is stored. */
async function commandFor(fields: object, row: Row = {}, nodeId?: string): Promise<UpgradePayload> {
  const { db } = api.database;
  const node = nodeId ?? (await insertNode(db, CAPABLE));
  await writeManifest(fields);
  const { status, body } = await api.call<RolloutDetail>('POST', '/rollouts', AUTO);
  expect(status, JSON.stringify(body)).toBe(201);
  await insertRolloutNode(db, body.id, node, { status: 'in_progress', attempt_count: 1, requested_attempt: 1, ...row });
  const sources = { chains: new ChainFiles(() => api.configDir), renderConfigs: async () => new Map() };
  const { commandId } = await sendUpgradeCommand(
    db,
    sources,
    { rolloutId: body.id, nodeId: node, attempt: 1 },
    'UPGRADE',
  );
  return decodeUpgradePayload((await fleet.commandRow(commandId)).payload);
}

describe("the agent's request", () => {
  it('has the files and signatures of the manifest', async () => {
    const target_files = [
      { ...LIBRARY, signature: SIGNATURE },
      { path: 'worker', member: 'bin/worker' },
    ];
    const command = await commandFor({ target_member: 'bin/node', target_signature: SIGNATURE, target_files });
    const signature = { format: 'openpgp', url: SIGNATURE.url, checksumsUrl: SIGNATURE.checksums_url };
    expect(readPayload(command).artifact).toMatchObject({
      member: 'bin/node',
      signature,
      files: [
        { ...LIBRARY, member: null, signature },
        { path: 'worker', url: '', checksum: '', member: 'bin/worker' },
      ],
    });
    expect(command.requiredCapabilities).toEqual(['release_layouts', 'openpgp']);
  });

  it('has the layout', async () => {
    expect(readPayload(await commandFor({ layout: 'package' })).artifact.layout).toBe('package');
  });

  it('has the edits in the order of the manifest', async () => {
    const { configEdits } = await commandFor({ config_edits: EDITS });
    expect(configEdits[0]?.keys.map(({ key, valueJson }) => `${key}=${valueJson}`)).toEqual([
      'zz.long-name=1',
      'a="x"',
      'old=',
    ]);
  });

  it.each([
    [{}, false],
    [{ drift: 'overwrite' }, false],
    [{ drift: 'fail' }, true],
  ])('of a manifest with %j needs nothing new, and refuses a first write: %s', async (fields, refuseFirstWrite) => {
    expect(await commandFor(fields)).toMatchObject({ requiredCapabilities: [], refuseFirstWrite });
  });

  it('for a rollback names the earlier release by its digest, without the new files, edits or a partial download', async () => {
    const command = await commandFor(
      { target_files: [LIBRARY], config_edits: EDITS },
      {
        attempt_direction: 'rollback',
        previous_binary_url: 'https://r.example/v1',
        previous_checksum: checksumOf('a'),
        previous_artifact_contents: 'file\nan older library',
        previous_installed_checksum: checksumOf('d'),
      },
    );
    expect(command.configEdits).toEqual([]);
    expect(command.artifact).toMatchObject({ url: '', installedChecksum: checksumOf('d'), files: [] });
  });
});

describe('a node', () => {
  it('is at its target only if it has the same files too', async () => {
    const nodeId = await insertNode(api.database.db, { ...CAPABLE, runningChecksum: checksumOf('d') });
    const contents = contentsOf({ url: '', checksum: '', member: null, signature: null, files: [LIBRARY] });
    await api.database.db
      .updateTable('node_config_state')
      .set({
        binary_checksum: TARGET.target_checksum,
        artifact_contents: contents,
        installed_checksum: checksumOf('d'),
      })
      .where('node_id', '=', nodeId)
      .execute();
    const mirrored = { ...LIBRARY, url: 'https://mirror.example/libvm.so' };
    expect((await plan({ target_files: [mirrored] })).ineligible).toMatchObject([
      { reason: { code: 'already_at_target' } },
    ]);
    expect((await plan({ target_files: [{ ...LIBRARY, checksum: checksumOf('e') }] })).ineligible).toEqual([]);
  });

  it('that runs the target version still gets edits', async () => {
    await insertNode(api.database.db, { ...CAPABLE, runningChecksum: TARGET.target_checksum, version: 'v2.0.0' });
    expect(await plan({ config_edits: EDITS })).toMatchObject({ ineligible: [], violations: [] });
  });
});

describe('creation', () => {
  async function refusedFields(fields: object): Promise<string[]> {
    await insertNode(api.database.db, CAPABLE);
    await writeManifest(fields);
    const { body } = await api.call<Problem>('POST', '/rollouts', AUTO);
    return (body.errors ?? []).map(({ field, code }) => `${field} ${code}`);
  }

  it('applies the trust rules to every download', async () => {
    const key = 'RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3';
    await api.writeConfig('testchain/profile.yaml', `${TEST_PROFILE}trust: { allowed_origins: [https://r.example] }`);
    await api.writeConfig(
      'testchain/runtime.yaml',
      `runtime: { type: process }\nsignatures: { policy: required, public_keys: [${key}] }`,
    );
    const target_files = [{ ...LIBRARY, url: 'https://elsewhere.example/libvm.so' }];
    expect(await refusedFields({ target_signature: SIGNATURE, target_files })).toEqual([
      'target_files.0.signature signature_missing',
      'target_files.0.url origin_not_allowed',
    ]);
  });

  it('refuses container arguments for a file, and files for an image', async () => {
    expect(await refusedFields({ container: { args: { remove: ['--old'] } } })).toEqual(['container not_for_a_file']);
    await api.writeConfig(
      'testchain/profile.yaml',
      TEST_PROFILE.replace('name: cometbft', '{ name: cometbft, artifact_kind: image }'),
    );
    const image = { target_url: `r.example/node@${TARGET.target_checksum}`, target_files: [LIBRARY] };
    expect(await refusedFields(image)).toEqual(['target_files not_for_an_image']);
  });
});

describe('an agent of 0.1.0', () => {
  it.each<[string, object]>([
    ['releases of several files', { target_files: [LIBRARY] }],
    ['directories', { layout: 'directory', target_member: 'bin/node' }],
    ['config edits', { config_edits: EDITS }],
    ['config edits', { fork: { halt_height: 900, halt_config: { path: '/etc/node/app.toml' } } }],
    ['OpenPGP', { target_signature: SIGNATURE }],
    [
      'exit codes',
      { hooks: [{ name: 'a', at: 'before_stop', command: ['/a'], undo: ['/b'], accepted_exit_codes: [3] }] },
    ],
  ])('is skipped for %s, with the advice to upgrade it', async (feature, fields) => {
    const old = await insertNode(api.database.db);
    await insertNode(api.database.db, CAPABLE);
    const { ineligible, batches } = await plan(fields);
    expect(ineligible).toMatchObject([{ node_id: old, reason: { code: 'agent_outdated' } }]);
    expect(ineligible[0]?.reason.sentence).toMatch(new RegExp(`${feature}.*Upgrade the agent`));
    expect(batches.flatMap(({ nodes }) => nodes)).toHaveLength(1);
  });

  it('is planned for a manifest that it understands', async () => {
    await insertNode(api.database.db);
    expect((await plan({ layout: 'file', drift: 'fail' })).ineligible).toEqual([]);
  });

  it('never receives a command that was written before it replaced a newer agent', async () => {
    const { nodeId, credential } = await fleet.joinedNode(CAPABLE);
    await commandFor({ config_edits: EDITS }, {}, nodeId);
    const agent = await fleet.agent((await fleet.gateway()).address, credential);
    const command = api.database.db.selectFrom('agent_commands').select('result').where('node_id', '=', nodeId);
    await eventually(async () =>
      expect((await command.executeTakeFirst())?.result).toMatchObject({
        outcome: 'OUTCOME_REFUSED',
        error_code: 'agent_outdated',
      }),
    );
    expect(agent.commands()).toEqual([]);
    expect((await plan({ config_edits: EDITS })).ineligible).toMatchObject([{ reason: { code: 'agent_outdated' } }]);
  });
});

it("labels a node with its agent's host, unless an operator has", async () => {
  const { address } = await fleet.gateway();
  const labelsAfterHello = async (labels: object): Promise<unknown> => {
    const { nodeId, credential } = await fleet.joinedNode({ labels: JSON.stringify(labels) });
    await fleet.agent(address, credential, { host: 'rack-1' });
    return (await fleet.db.selectFrom('nodes').select('labels').where('id', '=', nodeId).executeTakeFirst())?.labels;
  };
  expect(await labelsAfterHello({ zone: 'eu' })).toEqual({ zone: 'eu', host: 'rack-1' });
  expect(await labelsAfterHello({ host: 'mine' })).toEqual({ host: 'mine' });
});
