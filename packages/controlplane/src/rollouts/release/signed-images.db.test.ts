import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { ReleaseSettingsView } from '@hoodcloud/contracts/http/stored-manifests';
import { minisignKey } from '@hoodcloud/contracts/signature/minisign';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { manifestSigner } from '@hoodcloud/testkit/manifest-signer';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { sendStageCommands } from '../../staging/send-stage-commands.ts';
import { sourcesOf } from '../../testing/automatic/automatic-chain.ts';
import { ApiFixture, TEST_PROFILE } from '../../testing/http/api-fixture.ts';
import { resolveTargets } from '../targets/resolve-targets.ts';

const [operator, publisher] = [manifestSigner(), manifestSigner()];
const manifestKeys = [minisignKey(operator.publicKey) ?? []].flat();
const ORDER = { chain_profile_id: 'testchain', node_type: 'validator', strategy: 'rolling', stage: true };
const IMAGE = { url: `example.org/node@${checksumOf('c')}`, checksum: checksumOf('c') };
const UNSIGNED_FILE = { url: 'https://example.invalid/v2', checksum: checksumOf('b') };
const FILE = { ...UNSIGNED_FILE, signature: { format: 'minisign', url: 'https://example.invalid/v2.minisig' } };
const LOG = { info: () => undefined, warn: () => undefined, error: () => undefined };

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create({ manifestKeys });
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
  const signatures = { policy: 'required', public_keys: [publisher.publicKey] };
  await api.writeConfig('testchain/runtime.yaml', JSON.stringify({ signatures }));
});
beforeEach(async () => {
  await api.database.pool.query('truncate active_chains, rollouts, nodes cascade');
  const agent = { platform: 'linux/amd64', agent_capabilities: [...AGENT_CAPABILITIES] };
  for (const runtimeType of ['docker', 'systemd'] as const)
    await insertNode(api.database.db, { runtimeType, ...agent });
});
afterAll(() => api.dispose());

const release = (file: object) => ({
  binary_name: 'cometbft',
  target_version: 'v2.0.0',
  artifacts: { 'linux/amd64': file, 'image/amd64': IMAGE },
});

async function createSigned(file: object) {
  const text = JSON.stringify({ upgrade_id: 'v2', chain_profile_id: 'testchain', ...release(file) });
  await api.writeConfig('upgrades/testchain/v2.yaml', text);
  await api.writeConfig('upgrades/testchain/v2.yaml.minisig', operator.sign(text));
  return api.call<Problem & { id: string }>('POST', '/rollouts', { ...ORDER, upgrade_id: 'v2' });
}

/** The URL of each command that the rollout sends while these keys are trusted, and whether it requires a signature. */
async function sent(keys: typeof manifestKeys) {
  const { db } = api.database;
  const { body } = await createSigned(FILE);
  expect(body.errors).toBeUndefined();
  await api.call('POST', `/rollouts/${body.id}/start`, {});
  const { targets } = sourcesOf(api, { manifestKeys: keys });
  await resolveTargets(db, targets, body.id);
  await sendStageCommands(db, targets, LOG, new Date());
  const commands = await db.selectFrom('agent_commands').select('payload').execute();
  const payloads = commands.map(({ payload }) => decodeUpgradePayload(payload));
  return Object.fromEntries(
    payloads.map(({ artifact, signaturePolicy }) => [artifact?.url, signaturePolicy?.required]),
  );
}

it('a signed manifest stands in for the signature of an image, and hosts still verify the files', async () => {
  expect(await sent(manifestKeys)).toEqual({ [IMAGE.url]: false, [FILE.url]: true });
  const { body } = await api.call<ReleaseSettingsView>('GET', '/chains/testchain/components/cometbft/release-settings');
  expect(body.signatures?.images_by_manifest).toBe(true);
  const plan = await api.call<{ warnings: string[] }>('POST', '/rollouts/plan', { ...ORDER, upgrade_id: 'v2' });
  expect(plan.body.warnings).toContainEqual(expect.stringContaining("The image's own signature is not verified"));
});

it('it does not once its key is no longer trusted', async () => {
  expect(await sent([])).toEqual({});
});

it('it does not stand in for the signature of a file', async () => {
  expect((await createSigned(UNSIGNED_FILE)).body.errors).toMatchObject([
    { field: 'artifacts.linux/amd64.signature', code: 'signature_missing' },
  ]);
});

it('an image without a signed manifest is refused', async () => {
  const manual = { ...ORDER, ...release(FILE), source_version: 'v1.0.0' };
  const { body } = await api.call<Problem>('POST', '/rollouts', manual);
  expect(body.errors).toMatchObject([{ code: 'signature_unsupported' }]);
});
