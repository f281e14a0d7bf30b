import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { minisignKey } from '@hoodcloud/contracts/signature/minisign';
import { manifestSigner } from '@hoodcloud/testkit/manifest-signer';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createApiKey } from '../auth/api-keys.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

const signer = manifestSigner();
const HOOKS = 'hooks: [{ name: a, at: after_install, command: ["{binary}", x], undo: ["{binary}", y] }]\n';
const TRUST = 'trust: { minimum_release_age_hours: 48, allowed_origins: ["https://example.org"] }\n';

/** Three control planes on one database, as if its settings had been changed. */
let open: ApiFixture;
let denying: ApiFixture;
let signing: ApiFixture;
beforeAll(async () => {
  open = await ApiFixture.create();
  const { database } = open;
  const manifestKeys = [minisignKey(signer.publicKey)].filter((key) => key !== null);
  denying = await another({ database, manualRollouts: 'deny' });
  signing = await another({ database, manualRollouts: 'deny', manifestKeys });
  for (const api of [open, denying, signing])
    await api.writeConfig('testchain/profile.yaml', `${TEST_PROFILE}${TRUST}`);
  await insertNode(database.db, { last_heartbeat_at: new Date(Date.now() + 3_600_000) });
});
afterAll(async () => {
  for (const api of [signing, denying, open]) await api.dispose();
});

/** Every fixture creates a key named `test`. */
async function another(options: Parameters<typeof ApiFixture.create>[0]): Promise<ApiFixture> {
  await open.database.pool.query('update api_keys set name = id::text');
  return ApiFixture.create(options);
}

const manifest = (id: string, more = '', origin = 'https://example.org') => `upgrade_id: ${id}
chain_profile_id: testchain
node_type: validator
binary_name: cometbft
target_version: v2
target_url: ${origin}/v2
target_checksum: ${checksumOf('b')}
${more}`;

const put = (api: ApiFixture, id: string, body: object, headers = {}) =>
  api.call<ManifestView & Problem>('PUT', `/chains/testchain/manifests/${id}`, body, headers);
const request = (upgrade_id: string) => ({
  chain_profile_id: 'testchain',
  node_type: 'validator',
  upgrade_id,
  strategy: 'rolling',
});
const plan = async (api: ApiFixture, id: string) =>
  (await api.call<RolloutPlanView>('POST', '/rollouts/plan', request(id))).body;
const codes = ({ violations }: RolloutPlanView) => violations.map(({ code }) => code);

async function audited(id: string): Promise<unknown[]> {
  const sql = `select data->>'reason' as reason from events where data->>'file' = $1 order by id`;
  return (await open.database.pool.query(sql, [`upgrades/testchain/${id}.yaml`])).rows.map(({ reason }) => reason);
}

describe('PUT /chains/{id}/manifests/{upgradeId}', () => {
  it('stores a manifest once, replaces it only on request, and audits each change', async () => {
    const first = await put(open, 'a', { content: manifest('a'), reason: 'first' });
    expect(first).toMatchObject({ status: 200, body: { upgrade_id: 'a', problems: [] } });
    expect((await put(open, 'a', { content: manifest('a'), reason: 'again' })).body).toEqual(first.body);
    const content = manifest('a', 'link: replace\n');
    expect(await put(open, 'a', { content })).toMatchObject({ status: 409, body: { code: 'chain_file_exists' } });
    const replaced = await put(open, 'a', { content, replace: true, reason: 'second' });
    expect(await plan(open, 'a')).toMatchObject({ manifest_content_hash: replaced.body.content_hash, violations: [] });
    expect(replaced.body.content_hash).not.toBe(first.body.content_hash);
    expect(await audited('a')).toEqual(['first', 'second']);
  });

  it('never replaces a file of the config directory', async () => {
    await open.writeConfig('upgrades/testchain/dir.yaml', manifest('dir', HOOKS));
    expect((await put(open, 'dir', { content: manifest('dir'), replace: true })).status).toBe(409);
  });

  it('refuses an invalid or misnamed manifest, an unknown chain and a key below admin', async () => {
    const invalid = await put(open, 'b', { content: manifest('b', 'link: sideways\n') });
    expect(invalid.body.errors?.[0]?.message).toMatch(/^upgrades\/testchain\/b\.yaml:8:/);
    expect((await put(open, 'b', { content: manifest('other') })).status).toBe(422);
    expect((await open.call('PUT', '/chains/nochain/manifests/b', { content: manifest('b') })).status).toBe(404);
    const { key } = await createApiKey(open.database.db, { name: 'op', createdBy: 'system:test', scopes: ['operate'] });
    expect((await put(open, 'b', { content: manifest('b') }, { authorization: `Bearer ${key}` })).status).toBe(403);
    expect(await audited('b')).toEqual([]);
  });

  it.each([
    HOOKS,
    'config_edits: [{ path: /etc/n/a.toml, set: { a: 1 } }]\n',
    'fork: { halt_height: 9, halt_config: { path: /etc/n/a.toml, key: other } }\n',
  ])('does not let an API key alone set %s', async (field) => {
    const { body } = await put(open, 'c', { content: manifest('c', field) });
    expect(body.code).toBe('manifest_needs_signature');
    expect(await audited('c')).toEqual([]);
  });

  it("applies the chain's allowed origins", async () => {
    await put(open, 'd', { content: manifest('d', '', 'https://elsewhere.example') });
    expect(codes(await plan(open, 'd'))).toEqual(['origin_not_allowed']);
  });

  it('is no way around denied manual rollouts, even for a manifest that was stored before', async () => {
    expect((await put(denying, 'e', { content: manifest('e') })).body.code).toBe('manual_rollouts_denied');
    const selfSigned = { content: manifest('e'), signature: signer.sign(manifest('e')) };
    expect((await put(denying, 'e', selfSigned)).body.code).toBe('manual_rollouts_denied');
    expect((await put(open, 'e', { content: manifest('e') })).status).toBe(200);
    expect(codes(await plan(denying, 'e'))).toEqual(['manual_rollouts_denied']);
    expect((await denying.call('POST', '/rollouts', request('e'))).status).toBe(422);
  });

  it('is no way around required signatures, and a signed manifest has the authority of its key', async () => {
    const content = manifest('f', HOOKS);
    for (const signature of [undefined, manifestSigner().sign(content), signer.sign(manifest('f'))]) {
      expect((await put(signing, 'f', { content, signature })).body.code).toBe('manifest_signature');
    }
    expect((await put(signing, 'f', { content, signature: signer.sign(content) })).body.signature).toBe('verified');
    expect(await plan(signing, 'f')).toMatchObject({ violations: [], hooks: [{ name: 'a' }] });
  });

  it('counts released_at only if a trusted key has signed it', async () => {
    const releasedAt = async (api: ApiFixture, id: string): Promise<unknown> => {
      const content = manifest(id, 'released_at: 2020-01-01T00:00:00Z\n');
      await put(api, id, { content, signature: signer.sign(content) });
      await api.database.pool.query('truncate active_chains; delete from rollout_nodes; delete from rollouts');
      expect((await api.call('POST', '/rollouts', request(id))).status).toBe(201);
      return (await api.database.pool.query('select released_at from rollouts')).rows[0].released_at;
    };
    expect(await releasedAt(open, 'g')).toBeNull();
    expect(await releasedAt(signing, 'h')).toEqual(new Date('2020-01-01T00:00:00Z'));
  });
});

it('the release settings say whether an unsigned manifest can be stored', async () => {
  const settings = (api: ApiFixture, binary = 'cometbft') =>
    api.call('GET', `/chains/testchain/components/${binary}/release-settings`);
  expect((await settings(open)).body).toEqual({ releases: {}, signatures: null, unsigned_manifests: 'allow' });
  expect((await settings(denying)).body).toMatchObject({ unsigned_manifests: 'deny' });
  expect((await settings(open, 'other')).status).toBe(404);
});
