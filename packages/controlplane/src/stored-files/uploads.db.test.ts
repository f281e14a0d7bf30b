import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { request as httpRequest } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, json as readJson } from 'node:stream/consumers';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { UploadView } from '@hoodcloud/contracts/http/stored-manifests';
import { MAX_STORED_BYTES } from '@hoodcloud/domain/release/stored-file';
import { createTestDatabase } from '@hoodcloud/testkit/postgres';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { openDatabase, openPool } from '../db/database.ts';
import { retention } from '../retention/retention-loop.ts';
import { loadDatabase, saveDatabase } from '../server/backup/database-copy.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';
import { KEEP } from '../testing/retention/retention-fixture.ts';
import { CHUNK_BYTES, findUpload, readContent } from './file-store.ts';

let api: ApiFixture;
let address: string;
let chain: string;
let chains = 0;

beforeAll(async () => {
  api = await ApiFixture.create();
  address = await api.app.listen({ host: '127.0.0.1', port: 0 });
});
afterAll(() => api.dispose());
beforeEach(async () => {
  chain = `chain${++chains}`;
  await writeProfile();
  await query('delete from stored_files');
});

const query = async (text: string, ...values: unknown[]) => (await api.database.pool.query(text, values)).rows;
const sha256 = (content: Buffer) => createHash('sha256').update(content).digest('hex');
const writeProfile = (more = '') =>
  api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain) + more);
const stored = async () =>
  (await query('select (select count(*) from stored_files) + (select count(*) from stored_file_chunks) as n'))[0].n;
const put = (content: Buffer, rest = 'noded', headers: Record<string, string> = {}, hex = sha256(content)) =>
  api.call<UploadView & Problem>('PUT', `/chains/${chain}/uploads/${hex}/${rest}`, content, headers);
const upload = async () => (await put(randomBytes(100))).body;

function startPut(content: Buffer, length = content.length) {
  const headers = { authorization: `Bearer ${api.key}`, 'content-length': length };
  const url = `${address}/api/v1/chains/${chain}/uploads/${sha256(content)}/noded`;
  return httpRequest(url, { method: 'PUT', headers }).on('error', () => undefined);
}

const manifestOf = ({ url, checksum }: Pick<UploadView, 'url' | 'checksum'>, more = '') =>
  `upgrade_id: v2\nchain_profile_id: ${chain}\nnode_type: validator\nbinary_name: cometbft\ntarget_version: v2\n` +
  `target_url: ${url}\ntarget_checksum: ${checksum}\n${more}`;

describe('an upload', () => {
  it.each([0, 1, CHUNK_BYTES - 1, CHUNK_BYTES, 2 * CHUNK_BYTES + 1])(
    'of %d bytes reads back from any offset',
    async (size) => {
      const content = randomBytes(size);
      const { status, body } = await put(content);
      expect([status, body]).toMatchObject([
        200,
        { url: `hoodcloud://uploads/${sha256(content)}/noded`, size_bytes: size },
      ]);
      const file = await findUpload(api.database.db, body.checksum);
      for (const offset of [0, Math.floor(size / 2), size]) {
        const read = await buffer(readContent(api.database.db, file?.id ?? '', { offset }));
        expect(read.equals(content.subarray(offset))).toBe(true);
      }
    },
  );

  it.each(['application/json', 'text/plain', 'application/x-www-form-urlencoded'])(
    'is not parsed as %s',
    async (type) => {
      const content = randomBytes(5_000_000);
      expect((await put(content, 'noded', { 'content-type': type })).body.size_bytes).toBe(content.length);
    },
  );

  it('is audited with its actor and reason', async () => {
    const { body } = await put(randomBytes(10), 'noded?reason=build%2042');
    expect(
      await query(`select kind, actor, data from events where data->>'checksum' = $1`, body.checksum),
    ).toMatchObject([
      {
        kind: 'upload_stored',
        actor: 'key:test',
        data: { chain_profile_id: chain, name: 'noded', reason: 'build 42' },
      },
    ]);
  });

  it('is stored once when it is sent several times at once', async () => {
    const content = randomBytes(CHUNK_BYTES + 1);
    const answers = await Promise.all([put(content), put(content), put(content, 'other')]);
    expect(answers.map(({ body }) => body.name)).toEqual(['noded', 'noded', 'other']);
    expect(await stored()).toBe(3);
  });

  it('stores nothing with another checksum, or as a dry run', async () => {
    const content = randomBytes(3 * CHUNK_BYTES);
    expect((await put(content, 'noded', {}, '0'.repeat(64))).body).toMatchObject({
      status: 422,
      code: 'checksum_mismatch',
    });
    expect((await put(content, 'noded?dry_run=true')).status).toBe(200);
    expect(await stored()).toBe(0);
  });

  it('that is interrupted is never visible, leaves nothing behind, and can be repeated', async () => {
    const content = randomBytes(4 * CHUNK_BYTES);
    const request = startPut(content);
    request.write(content.subarray(0, 3 * CHUNK_BYTES));
    await until('a part to be written', async () => (await stored()) > 1);
    expect((await api.call('GET', `/uploads/${sha256(content)}`)).status).toBe(404);
    request.destroy();
    await until('the part to be removed', async () => (await stored()) === 0);
    expect((await put(content)).status).toBe(200);
  });

  it('is part of a server backup', async () => {
    const content = randomBytes(2 * CHUNK_BYTES + 1);
    const { checksum } = (await put(content)).body;
    const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-uploads-'));
    const target = await createTestDatabase({ template: 'empty', migrate: async () => undefined });
    const restored = openDatabase(openPool(target.url, { max: 1, onIdleError: () => undefined }));
    try {
      await loadDatabase(target.url, folder, await saveDatabase(api.database.url, folder));
      const file = await findUpload(restored, checksum);
      expect((await buffer(readContent(restored, file?.id ?? ''))).equals(content)).toBe(true);
    } finally {
      await restored.destroy();
      await Promise.all([target.drop(), rm(folder, { recursive: true })]);
    }
  });

  it('above the limit is refused before it is stored', async () => {
    const request = startPut(Buffer.alloc(1), MAX_STORED_BYTES + 1);
    request.write(Buffer.alloc(65 * 1024 * 1024));
    const [response] = await once(request, 'response');
    expect(await readJson(response)).toMatchObject({ status: 413, code: 'file_too_large' });
    request.destroy();
    expect(await stored()).toBe(0);
  });
});

describe('a rollout of an upload', () => {
  async function plan(manifest: string): Promise<RolloutPlanView> {
    await api.writeConfig(`upgrades/${chain}/v2.yaml`, manifest);
    const request = { chain_profile_id: chain, node_type: 'validator', upgrade_id: 'v2', strategy: 'rolling' };
    return (await api.call<RolloutPlanView>('POST', '/rollouts/plan', request)).body;
  }
  const codesOf = ({ violations }: RolloutPlanView) => violations.map(({ code }) => code);

  it('is planned with its size, and names the nodes whose agents cannot download it', async () => {
    await insertNode(api.database.db, { chain_profile_id: chain, agent_capabilities: ['uploads'] });
    await insertNode(api.database.db, { chain_profile_id: chain, name: 'old', agent_capabilities: ['preflight'] });
    const planned = await plan(manifestOf(await upload()));
    expect(planned).toMatchObject({ violations: [], artifact_checks: [{ state: 'reachable', size_bytes: 100 }] });
    expect(planned.ineligible).toMatchObject([
      { node_name: 'old', reason: { code: 'agent_outdated', sentence: expect.stringContaining('uploaded') } },
    ]);
  });

  it('is refused if a file is missing, or is not the one that the manifest expects', async () => {
    const file = await upload();
    const missing = `hoodcloud://uploads/${'0'.repeat(64)}/noded`;
    expect(codesOf(await plan(manifestOf({ url: missing, checksum: checksumOf('0') })))).toEqual(['upload_missing']);
    expect(codesOf(await plan(manifestOf({ ...file, checksum: checksumOf('0') })))).toEqual([
      'upload_checksum_differs',
    ]);
    expect(codesOf(await plan(manifestOf({ ...file, url: 'hoodcloud://noded' })))).toEqual(['upload_url_malformed']);
    const signed = manifestOf(file, `target_signature: { format: minisign, url: "${missing}" }\n`);
    expect(codesOf(await plan(signed))).toEqual(['upload_missing']);
    const artifacts = { 'linux/amd64': { url: missing, checksum: checksumOf('0') } };
    const announced = await api.call<Problem>('PUT', `/chains/${chain}/announcements/v2`, { version: 'v2', artifacts });
    expect(announced.body).toMatchObject({ status: 422, code: 'upload_missing' });
  });

  it('needs the uploads among the allowed origins, and the refusal says so', async () => {
    const file = await upload();
    await writeProfile('trust: { allowed_origins: [https://github.com/cosmos/gaia] }\n');
    const advice = expect.stringContaining('add hoodcloud://uploads');
    expect((await plan(manifestOf(file))).violations).toMatchObject([{ code: 'origin_not_allowed', message: advice }]);
    expect((await put(randomBytes(10))).body).toMatchObject({ code: 'origin_not_allowed', detail: advice });
    await writeProfile('trust: { allowed_origins: ["hoodcloud://uploads"] }\n');
    expect(codesOf(await plan(manifestOf(file)))).toEqual([]);
  });
});

describe('retention', () => {
  const prune = () => retention(api.database.db, KEEP, { nats: false, traces: false }).run(new Date());
  async function outlivesItsTime({ checksum }: UploadView): Promise<boolean> {
    await query(`update stored_files set kept_until = now() - interval '1 second'`);
    await prune();
    return (await findUpload(api.database.db, checksum)) !== null;
  }
  const rolloutOf = ({ url, checksum }: UploadView) => ({
    chain_profile_id: chain,
    target_binary_url: url,
    target_binary_checksum: checksum,
  });
  const ended = (daysAgo: number) =>
    ({ status: 'completed', ended_at: new Date(Date.now() - daysAgo * 86_400_000) }) as const;

  it('keeps an upload that nothing needs for 30 days, and then deletes it whole', async () => {
    const file = await upload();
    expect(Math.round((Date.parse(file.kept_until) - Date.now()) / 86_400_000)).toBe(30);
    await prune();
    expect(await stored()).toBe(2);
    expect(await outlivesItsTime(file)).toBe(false);
    expect(await stored()).toBe(0);
  });

  it('removes what a killed process left unfinished, even if a manifest names it', async () => {
    const file = await upload();
    await api.writeConfig(`upgrades/${chain}/v2.yaml`, manifestOf(file));
    await query(`update stored_files set state = 'receiving'`);
    await outlivesItsTime(file);
    expect(await stored()).toBe(0);
  });

  const NEEDS: Record<string, (file: UploadView) => Promise<unknown>> = {
    'a manifest': (file) => api.writeConfig(`upgrades/${chain}/v2.yaml`, manifestOf(file)),
    "a manifest's signature": ({ url }) =>
      api.writeConfig(
        `upgrades/${chain}/v2.yaml`,
        manifestOf(
          { url: 'https://example.org/v2', checksum: checksumOf('b') },
          `target_signature: { format: minisign, url: "${url}" }\n`,
        ),
      ),
    'an active rollout': (file) => insertRollout(api.database.db, { ...rolloutOf(file), status: 'running' }),
    'an upcoming upgrade': async ({ url, checksum }) => {
      await insertNode(api.database.db, { chain_profile_id: chain, platform: 'linux/amd64' });
      const artifacts = { 'linux/amd64': { url, checksum } };
      await api.call('PUT', `/chains/${chain}/announcements/v2`, { version: 'v2', artifacts });
    },
    'a node that runs it': ({ checksum }) => insertNode(api.database.db, { runningChecksum: checksum }),
    'a node that would roll back to it': async ({ checksum }) => {
      const { db } = api.database;
      const row = { status: 'succeeded', previous_checksum: checksum } as const;
      await insertRolloutNode(db, await insertRollout(db, ended(40)), await insertNode(db), row);
    },
  };

  it.each(Object.entries(NEEDS))('never drops a file that %s needs, and neither does a request', async (_, need) => {
    const file = await upload();
    await need(file);
    expect(await outlivesItsTime(file)).toBe(true);
    const removal = await api.call<Problem>('DELETE', `/uploads/${file.checksum.slice(7)}`);
    expect(removal.body).toMatchObject({ status: 409, code: 'upload_needed' });
  });

  it('lets a stored manifest keep its file until it was rolled out, and a later version too', async () => {
    const file = await upload();
    expect((await api.call('PUT', `/chains/${chain}/manifests/v2`, { content: manifestOf(file) })).status).toBe(200);
    await insertRollout(api.database.db, { ...rolloutOf(file), upgrade_id: 'v2', target_version: 'v2', ...ended(50) });
    expect(await outlivesItsTime(file)).toBe(true);
    await insertRollout(api.database.db, { chain_profile_id: chain, target_version: 'v3', ...ended(40) });
    expect(await outlivesItsTime(file)).toBe(false);
  });

  it('lets an admin delete a file that nothing needs', async () => {
    const { checksum } = await upload();
    expect((await api.call('DELETE', `/uploads/${checksum.slice(7)}`)).status).toBe(200);
    expect(await stored()).toBe(0);
    expect(
      await query(`select from events where kind = 'upload_removed' and data->>'checksum' = $1`, checksum),
    ).toHaveLength(1);
  });
});
