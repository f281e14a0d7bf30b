import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as tar from 'tar';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { downloadTemporal } from './temporal-download.ts';

const mirror = createServer((request, response) => answer(request, response));
let answer: RequestListener;
let folder: string;
let archive: Buffer;

function pack(...names: string[]): void {
  for (const name of names) writeFileSync(join(folder, name), `the ${name}`);
  tar.createSync({ cwd: folder, file: join(folder, 'archive'), gzip: true }, names);
  archive = readFileSync(join(folder, 'archive'));
}

function download(env: NodeJS.ProcessEnv = {}, silenceMs?: number): Promise<string> {
  const HOODCLOUD_TEMPORAL_URL = `http://127.0.0.1:${(mirror.address() as AddressInfo).port}/cli.tar.gz?key=secret`;
  const HOODCLOUD_TEMPORAL_SHA256 = createHash('sha256').update(archive).digest('hex');
  return downloadTemporal(
    join(folder, 'cache'),
    { HOODCLOUD_TEMPORAL_URL, HOODCLOUD_TEMPORAL_SHA256, ...env },
    silenceMs,
  );
}

async function expectRefusal(downloading: Promise<string>, reason: string): Promise<void> {
  await expect(downloading).rejects.toThrow(new RegExp(`^downloading http://[^?]+ failed: .*${reason}.*$`));
  expect(readdirSync(join(folder, 'cache'))).toEqual([]);
}

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hoodcloud-download-'));
  pack('LICENSE', 'temporal');
  answer = (_, response) => response.end(archive);
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
});
afterEach(() => {
  mirror.close().closeAllConnections();
  rmSync(folder, { recursive: true });
});

it('follows a redirect, as GitHub sends one, and keeps only the binary', async () => {
  answer = ({ url }, response) =>
    url === '/asset' ? response.end(archive) : response.writeHead(302, { location: '/asset' }).end();
  const path = await download();
  expect([readFileSync(path, 'utf8'), statSync(path).mode & 0o777]).toEqual(['the temporal', 0o755]);
  expect(readdirSync(join(folder, 'cache'))).toHaveLength(1);
});

it('holds a mirror to the pinned checksum', () =>
  expectRefusal(download({ HOODCLOUD_TEMPORAL_SHA256: '' }), 'its SHA-256 is'));

it.each<[string, RequestListener]>([
  ['HTTP 404', (_, response) => response.writeHead(404).end('not here')],
  ['its SHA-256 is', (_, response) => response.end('<html>Log in to use this network</html>')],
  ['closed', (_, response) => response.write(archive.subarray(0, 20), () => response.socket?.end())],
])('fails in one line and keeps nothing: %s', (reason, listener) => {
  answer = listener;
  return expectRefusal(download(), reason);
});

it('gives up on a server that falls silent', () => {
  answer = (_, response) => response.write(archive.subarray(0, 20));
  return expectRefusal(download({}, 200), 'no data for 0.2 s');
});

it('refuses an archive without the binary', () => {
  pack('LICENSE');
  return expectRefusal(download(), 'no file named temporal');
});

it.each(['HOODCLOUD_TEMPORAL_URL', 'HOODCLOUD_TEMPORAL_SHA256'])('names %s when it is malformed', (name) =>
  expect(download({ [name]: 'latest' })).rejects.toThrow(`${name} must be`),
);
