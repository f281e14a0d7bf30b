import { expect, it } from 'vitest';
import { summaryOf } from '../../testing/discovery-summary.ts';
import { container, installed, recordedHost, unit } from '../../testing/recorded-host.ts';
import type { Service } from '../facts/host-facts.ts';
import { evaluateHost } from './evaluate-host.ts';

const PROGRAMS = 'lighthouse lodestar teku validator beacon-chain nimbus_beacon_node nimbus_validator_client';
const TOKEN = '/srv/v/validators/api-token.txt';
const running = (name: string, line: string, ...listens: number[]): Service =>
  unit(name, `/usr/local/bin/${line}`, { runs: [{ listens }] });
const bearer = (url: string, token_file: string) => ({ url, auth: { type: 'bearer', token_file } });
const BEACON = running('bn', 'lighthouse bn --http --datadir /srv/b', 5052);

async function discover(services: Service[], tokens: string[] = [], values: Record<string, string> = {}) {
  const files = { ...installed(PROGRAMS, '/srv/b', '/srv/v'), ...Object.fromEntries(tokens.map((one) => [one, 'x'])) };
  const host = recordedHost({ services, files });
  const read: typeof host.read = async (path, account) =>
    path.startsWith('/private/') ? null : host.read(path, account);
  const found = await evaluateHost({ ...host, read }, { chain: 'ethereum-mainnet', values });
  expect(summaryOf(found).filter((line) => /^(asks|refuses)/.test(line))).toEqual([]);
  const components = found.nodes.flatMap((node) => node.components);
  return { ...components.at(-1)?.config, preset: components.at(-1)?.preset, notes: found.notes.join('\n') };
}

it.each([
  ['lighthouse vc --http --datadir /srv/v', 'http://127.0.0.1:5062', TOKEN],
  ['lighthouse vc --http --validators-dir /srv/v', 'http://127.0.0.1:5062', '/srv/v/api-token.txt'],
  ['lighthouse vc --http --http-port 7 -d /srv/v --http-token-path /etc/t', 'http://127.0.0.1:7', '/etc/t'],
  ['lodestar validator --keymanager --dataDir /srv/v', 'http://127.0.0.1:5062', '/srv/v/validator-db/api-token.txt'],
  [
    'validator --wallet-dir /w --rpc --datadir /srv/v',
    'http://127.0.0.1:7500',
    '/home/hoodcloud/.eth2validators/prysm-wallet-v2/auth-token',
  ],
  [
    'teku --validator-keys a:b --validator-api-enabled --data-path /srv/v',
    'https://127.0.0.1:5052',
    '/srv/v/validator/key-manager/validator-api-bearer',
  ],
  [
    'teku vc --validator-api-enabled --Xvalidator-api-ssl-enabled=false --data-path /srv/v --validator-api-bearer-file /t',
    'http://127.0.0.1:5052',
    '/t',
  ],
  ['nimbus_beacon_node --rest --keymanager --keymanager-token-file=/t -d=/srv/v', 'http://127.0.0.1:5052', '/t'],
  [
    'nimbus_validator_client --keymanager --keymanager-port=7 --keymanager-token-file=/t -d=/srv/v',
    'http://127.0.0.1:7',
    '/t',
  ],
])('finds the keymanager API of %s', async (line, url, token) => {
  const { endpoints } = await discover([running('vc', line, Number(new URL(url).port))], [token]);
  expect(endpoints?.keymanager).toEqual(bearer(url, token));
});

it('gives the component of one binary the endpoints of its beacon node and of each validator client', async () => {
  const first = running('vc1', 'lighthouse vc --http --datadir /srv/v', 5062);
  const second = running('vc2', 'lighthouse vc --http --http-port 5063 --validators-dir /srv/w', 5063);
  expect((await discover([BEACON, first, second], [TOKEN, '/srv/w/api-token.txt'])).endpoints).toEqual({
    beacon: { url: 'http://127.0.0.1:5052' },
    keymanager: bearer('http://127.0.0.1:5062', TOKEN),
    'keymanager-2': bearer('http://127.0.0.1:5063', '/srv/w/api-token.txt'),
  });
});

it('marks validators whose keymanager API is off and says how to turn it on, but not a plain beacon node', async () => {
  expect(await discover([BEACON, running('vc', 'lighthouse vc --datadir /srv/v')])).toMatchObject({
    validator_client: true,
    notes: expect.stringMatching(/vc.service has no keymanager endpoint.*with --http/),
  });
  const nimbus = [running('bn', 'nimbus_beacon_node --rest -d=/srv/b', 5052)];
  expect(await discover(nimbus, ['/srv/b/validators/0xab/keystore.json'])).toHaveProperty('validator_client');
  expect(await discover(nimbus)).not.toHaveProperty('validator_client');
});

it.each([
  ['lighthouse vc -d /srv/v --beacon-nodes https://a.example/eth,http://b.example', { url: 'https://a.example/eth' }],
  ['validator --datadir /srv/v --beacon-rpc-provider a.example:4000', { url: 'http://a.example:3500' }],
  [
    'nimbus_validator_client -d=/srv/v --beacon-node=http://me:p%40ss@a.example:5052/#roles=all',
    { url: 'http://a.example:5052', auth: { type: 'basic', username: 'me', password: 'p@ss' } },
  ],
])('finds the beacon node on another host of %s', async (line, beacon) => {
  const { endpoints, preset } = await discover([running('vc', line)]);
  expect(endpoints).toEqual({ beacon });
  expect(preset).toMatch(/-validator$/);
});

it("finds a container's token on its volume, and takes the operator's URL for a name of its network", async () => {
  const line = 'lighthouse vc --http --datadir /data --beacon-nodes http://consensus:5052';
  const options = { mounts: { '/data': '/srv/v' }, ports: { 5062: 15_062 }, runs: [{ listens: [5062] }] };
  const services = [container('vc', 'sigp/lighthouse:v7.0.1', line, options)];
  const { endpoints, notes } = await discover(services, [TOKEN]);
  expect(endpoints).toEqual({ keymanager: bearer('http://127.0.0.1:15062', TOKEN) });
  expect(notes).toContain('--answer vc:beacon=URL');
  const answered = await discover(services, [TOKEN], { 'vc:beacon': 'http://a.example', 'vc:client': 'lighthouse' });
  expect(answered).toMatchObject({
    preset: 'lighthouse-validator',
    endpoints: { beacon: { url: 'http://a.example' } },
  });
});

it("expects the token of a client that has not run yet, and takes none that the client's user cannot read", async () => {
  const line = 'lighthouse vc --http --datadir /srv/v';
  const stopped = await discover([unit('vc', `/usr/local/bin/${line}`)]);
  expect(stopped.endpoints?.keymanager).toEqual(bearer('http://127.0.0.1:5062', TOKEN));
  const foreign = await discover([running('vc', `${line} --http-token-path /private/t`, 5062)], ['/private/t']);
  expect(foreign.endpoints?.keymanager).toEqual({ url: 'http://127.0.0.1:5062' });
  expect(foreign.notes).toContain('--answer vc.service:token_file=PATH');
});

it('finds the port of a Lodestar whose binary runs Node.js as a child', async () => {
  const [args, token] = ['validator --keymanager --dataDir /srv/v', '/srv/v/validator-db/api-token.txt'];
  const runs = [{}, { pid: 101, line: `/tmp/app/node /tmp/app/start.cjs ${args}`, listens: [5062] }];
  const found = await discover([unit('vc', `/usr/local/bin/lodestar ${args}`, { runs })], [token]);
  expect(found.install_path).toBe('/usr/local/bin/lodestar');
  expect(found.endpoints?.keymanager).toEqual(bearer('http://127.0.0.1:5062', token));
});
