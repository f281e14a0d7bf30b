import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { validatorKey } from '@hoodcloud/testkit/chains/beacon-mock';
import { type JsonAnswer, JsonServer } from '@hoodcloud/testkit/json-server';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import type { EndpointConfig } from '../../config/probe-fields.ts';
import { LoadedKeys } from './loaded-keys.ts';

const listOf =
  (field: string) =>
  (...indices: number[]): JsonAnswer => [200, { data: indices.map((index) => ({ [field]: validatorKey(index) })) }];
const [stored, remote] = [listOf('validating_pubkey'), listOf('pubkey')];

let server: JsonServer;
let answers: [keystores: JsonAnswer, remotekeys: JsonAnswer];
let now: number;
const keysAt = (endpoint: Partial<EndpointConfig> = {}): LoadedKeys =>
  new LoadedKeys(new Map([['keymanager', { url: server.url, ...endpoint }]]), () => now);

beforeEach(async () => {
  [now, answers] = [0, [stored(1, 2, 3), remote()]];
  server = await JsonServer.listen(({ url }) => answers[url.endsWith('keystores') ? 0 : 1]);
});
afterEach(() => server.close());

it.each<[string, JsonAnswer, JsonAnswer, number[]]>([
  ['lists a remote key among its keystores', stored(2, 1), remote(2), [1]],
  ['lacks the route for remote keys', stored(1, 2), [404, {}], [1, 2]],
  ['has a local Prysm wallet', stored(1, 2), [500, { message: 'Prysm Wallet is not of type Web3Signer.' }], [1, 2]],
  ['lacks the route for keystores', [405, ''], remote(1, 2), []],
])('reads a client that %s, with GET alone', async (_, keystores, remotekeys, local) => {
  answers = [keystores, remotekeys];
  expect(await keysAt().read()).toMatchObject({ all: [1, 2].map(validatorKey), local: local.map(validatorKey) });
  expect(server.requests.map(({ method }) => method)).toEqual(['GET', 'GET']);
});

it.each<[string, JsonAnswer, JsonAnswer]>([
  ['GET /eth/v1/remotekeys on endpoint keymanager answered 500', stored(1), [500, {}]],
  ["answered 401: check the endpoint's auth", [401, {}], remote()],
  ['does not serve the keymanager API', [404, {}], [404, {}]],
  ['without a list in data', [200, '<html>'], remote()],
  ['not a public key', [200, { data: [{ validating_pubkey: '0x12' }] }], remote()],
])('takes no failure for a shorter list: %s', async (message, ...given) => {
  answers = given;
  await expect(keysAt().read()).rejects.toThrow(message);
});

it('believes missing keys after a start only once the list has stopped growing for a minute', async () => {
  const keys = keysAt();
  const before = await keys.read();
  keys.restarted();
  for (const list of [[], [1], [1, 2], [1, 2]]) {
    [now, answers[0]] = [now + 59_000, stored(...list)];
    await expect(keys.read()).rejects.toThrow(`lists ${list.length} of its 3 keys`);
  }
  now += 1_000;
  expect((await keys.read()).digest).not.toBe(before.digest);
});

it('believes the same keys and a new key at once', async () => {
  const keys = keysAt();
  const before = await keys.read();
  keys.restarted();
  answers[0] = stored(3, 2, 1);
  expect(await keys.read()).toEqual(before);
  keys.restarted();
  answers[0] = stored(4);
  expect((await keys.read()).all).toEqual([validatorKey(4)]);
});

it("sends the token of Prysm's older file of two lines, and follows no link", async () => {
  const dir = await mkdtemp(join(tmpdir(), 'token-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  await writeFile(join(dir, 'token'), `${'ab'.repeat(32)}\nsecret\n`);
  await symlink('token', join(dir, 'link'));
  const read = (name: string) => keysAt({ auth: { type: 'bearer', token_file: join(dir, name) } }).read();
  await read('token');
  expect(server.requests[0]?.headers.authorization).toBe('Bearer secret');
  await expect(read('link')).rejects.toThrow('is a symbolic link');
});

it('accepts a self-signed certificate on the loopback address', async () => {
  const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=teku -keyout - -out -';
  const pem = execFileSync('openssl', request.split(' '), { stdio: 'pipe' });
  const body = JSON.stringify({ data: [{ validating_pubkey: validatorKey(1), pubkey: validatorKey(2) }] });
  const secure = createServer({ key: pem, cert: pem }, (_, response) => response.end(body)).listen(0, '127.0.0.1');
  onTestFinished(() => void secure.close());
  await once(secure, 'listening');
  const url = `https://127.0.0.1:${(secure.address() as AddressInfo).port}`;
  expect((await keysAt({ url }).read()).all).toHaveLength(2);
});
