import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { AgentConfig } from '@hoodcloud/agent/config/agent-config';
import { gatewayFiles } from '@hoodcloud/agent/connection/gateway-files';
import { checksumOf } from '@hoodcloud/agent/host/file-hash';
import { type Download, downloadArtifact } from '@hoodcloud/agent/runtime/artifacts/download/artifact-download';
import { storeCredential } from '@hoodcloud/agent/state/agent-credential';
import type { Gateway } from '@hoodcloud/controlplane/gateway/gateway';
import { CHUNK_BYTES } from '@hoodcloud/controlplane/stored-files/file-store';
import { receiveUpload } from '@hoodcloud/controlplane/stored-files/uploads';
import { GatewayFixture } from '@hoodcloud/controlplane/testing/gateway/gateway-fixture';
import { ArtifactServer, type Behaviour } from '@hoodcloud/testkit/artifact-server';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

// The agent's download code against real gateways, with a server of the test's own as the origin.

let fixture: GatewayFixture;
let origin: ArtifactServer;
let gateways: [Gateway, Gateway];
let folder: string;
let content: Buffer;
let name: string;

beforeAll(async () => {
  [fixture, origin] = await Promise.all([GatewayFixture.create(), ArtifactServer.listen()]);
  gateways = await Promise.all([sharingGateway(), sharingGateway()]);
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-gateway-downloads-'));
});
afterAll(async () => {
  await Promise.all([fixture.dispose(), origin.close()]);
  await rm(folder, { recursive: true });
});
beforeEach(() => {
  content = randomBytes(5 * CHUNK_BYTES + 17);
  name = randomBytes(4).toString('hex');
});

const sharingGateway = () => fixture.gateway({ sharedDownloads: { privateOrigins: [origin.origin] } });
const publish = (...behaviours: Behaviour[]) => origin.publish(name, content, ...behaviours);
const ranges = () => origin.requestsFor(name).map(({ range }) => range);

async function upload(): Promise<string> {
  const file = { chain: 'testchain', checksum: checksumOf(content), name, actor: 'key:test', reason: null };
  return (
    await receiveUpload(fixture.db, file, Readable.from([content]), (store) => fixture.db.transaction().execute(store))
  ).url;
}

interface Host extends Partial<Download> {
  readonly via?: Pick<Gateway, 'address'>;
  /** The URL in the node's command, if it is not the one that it asks for. */
  readonly commanded?: string;
  readonly credential?: string;
}

/** A new node with a command downloads a file. @returns whether it got the test's content */
async function download(
  url: string,
  { via = gateways[0], commanded = url, credential, ...changes }: Host = {},
): Promise<boolean> {
  const node = await fixture.joinedNode();
  const checksum = checksumOf(content);
  await fixture.command(node.nodeId, { payload: { artifact: { url: commanded, checksum } } });
  const state_dir = join(folder, node.nodeId);
  await storeCredential(state_dir, { nodeId: node.nodeId, nodeName: '', credential: credential ?? node.credential });
  const target = join(state_dir, 'download');
  await downloadArtifact({
    ...{ url, checksum, target, allowHttpHosts: ['127.0.0.1'], signal: new AbortController().signal },
    gateway: gatewayFiles({ control_plane: { address: via.address, tls: null }, state_dir } as AgentConfig),
    attributes: { mode: 0o755, uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 },
    onProgress: () => undefined,
    requireSpace: async () => undefined,
    backoff: { firstMs: 1, capMs: 5, fruitlessTries: 2 },
    ...changes,
  });
  return (await readFile(target)).equals(content);
}

describe('an upload', () => {
  it('is served by every gateway, also without shared downloads', async () => {
    const url = await upload();
    for (const via of [...gateways, await fixture.gateway()]) expect(await download(url, { via })).toBe(true);
  });

  it('is refused to a node whose commands do not name it, and without a valid credential', async () => {
    const url = await upload();
    await expect(download(url, { commanded: publish() })).rejects.toThrow(
      'no current command of this node names the file',
    );
    await expect(download(url, { credential: 'expired' })).rejects.toThrow('the credential is unknown');
  });

  it('that is gone fails at once, and says what to do', async () => {
    const gone = download(`hoodcloud://uploads/${checksumOf(content).slice(7)}/noded`);
    await expect(gone).rejects.toMatchObject({
      code: 'download_refused',
      message: expect.stringContaining('hoodctl upload add'),
    });
  });

  it('does not stand in for a URL with the same checksum, which would get around the allowed origins', async () => {
    await upload();
    await expect(download(publish({ kind: 'status', status: 404 }))).rejects.toThrow('answered 404');
  });

  it('is not reached by a redirect', async () => {
    const url = publish({ kind: 'redirect', to: await upload() });
    await expect(download(url)).rejects.toThrow('is not https');
  });
});

describe('a published release', () => {
  it.each<Behaviour>([{ kind: 'trickle', chunkBytes: 200_000, pauseMs: 50 }, { kind: 'chunked' }])(
    'is downloaded once for twenty nodes on two gateways: $kind',
    async (behaviour) => {
      const url = publish(behaviour);
      const all = await Promise.all(
        Array.from({ length: 20 }, (_, index) => download(url, { via: gateways[index % 2] as Gateway })),
      );
      expect(all).toEqual(Array(20).fill(true));
      expect(ranges()).toHaveLength(1);
    },
  );

  it('is not fetched for a node whose commands do not name it', async () => {
    expect(await download(publish(), { commanded: `${origin.origin}/other` })).toBe(true);
    expect(ranges()).toHaveLength(1);
    expect(
      await fixture.db.selectFrom('stored_files').select('id').where('checksum', '=', checksumOf(content)).execute(),
    ).toEqual([]);
  });

  it('comes from the origin if the gateway is refused there, which it does not try again for each node', async () => {
    const url = publish({ kind: 'status', status: 403 }, { kind: 'serve' });
    expect([await download(url), await download(url)]).toEqual([true, true]);
    expect(ranges()).toHaveLength(3);
  });

  it('comes from the origin if that is in a private network that is not listed', async () => {
    const via = await fixture.gateway({ sharedDownloads: { privateOrigins: [] } });
    expect(await download(publish(), { via })).toBe(true);
    expect(ranges()).toHaveLength(1);
    expect(JSON.stringify(fixture.log.lines)).toContain('HOODCLOUD_SOURCE_PRIVATE_ORIGINS');
  });

  it('comes from the origin if the gateway is down, or does not share downloads', async () => {
    const down = await sharingGateway();
    await down.stop();
    const url = publish();
    for (const via of [down, await fixture.gateway()]) expect(await download(url, { via })).toBe(true);
    expect(ranges()).toHaveLength(2);
  });

  it('is not kept if it has a wrong checksum, and the host still gets the right file', async () => {
    expect(await download(publish({ kind: 'wrong_bytes' }, { kind: 'serve', ranges: true }))).toBe(true);
    const copies = await fixture.db
      .selectFrom('stored_files')
      .leftJoin('stored_file_chunks', 'file_id', 'id')
      .select(['state', 'position'])
      .where('checksum', '=', checksumOf(content))
      .execute();
    expect(copies).toEqual([{ state: 'failed', position: null }]);
  });

  it('comes from the origin if the copy is damaged', async () => {
    const url = publish();
    await download(url);
    await fixture.db
      .updateTable('stored_file_chunks')
      .set({ content: Buffer.alloc(CHUNK_BYTES) })
      .where('position', '=', 1)
      .execute();
    expect(await download(url, { via: gateways[1] })).toBe(true);
    expect(ranges()).toHaveLength(2);
  });

  it('is resumed at the origin when the gateway stops halfway, and another gateway fetches it again', async () => {
    const via = await sharingGateway();
    const url = publish({ kind: 'stall', afterBytes: CHUNK_BYTES + 1 }, { kind: 'serve', ranges: true });
    expect(await download(url, { via, onProgress: () => void via.stop() })).toBe(true);
    expect(ranges()).toEqual([undefined, `bytes=${CHUNK_BYTES}-`]);
    await via.stop();
    expect([await download(url), await download(url)]).toEqual([true, true]);
    expect(ranges()).toHaveLength(3);
  });

  it('comes from the origin once the gateway has used half of the time', async () => {
    const slow = {
      gateway: ({ signal }) => once(signal, 'abort').then(() => Promise.reject(signal.reason)),
    } satisfies Host;
    expect(await download(publish(), { ...slow, budgetMs: 20, signal: AbortSignal.timeout(14_000) })).toBe(true);
  });

  it('is fetched with the credential for each URL, which does not follow a redirect', async () => {
    const seen: Record<string, IncomingHttpHeaders> = {};
    const server = createServer(({ url = '', headers }, response) => {
      seen[url] = headers;
      if (url === '/private/node') response.writeHead(302, { location: '/storage/node' }).end();
      else response.end(content);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const credential = { urlPrefix: `${base}/private`, header: 'private-token', value: 'secret' };
    const via = await fixture.gateway({
      sharedDownloads: { privateOrigins: [base] },
      downloadCredentials: async (url) => (url.startsWith(credential.urlPrefix) ? credential : null),
    });
    expect(await download(`${base}/private/node`, { via }).finally(() => server.close())).toBe(true);
    expect(seen['/private/node']).toMatchObject({ 'private-token': 'secret', 'user-agent': 'hoodcloud-rollout' });
    expect(seen['/storage/node']).not.toHaveProperty('private-token');
  });
});
