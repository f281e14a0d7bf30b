import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, it } from 'vitest';
import type { DiscoveredNode, Discovery } from '../../discovery/rules/findings.ts';
import { storeCredential } from '../../state/agent-credential.ts';
import { recordedHost } from '../../testing/recorded-host.ts';
import { type EnrollOptions, enrollHost } from './enroll-host.ts';

/** A gateway that does not answer. */
const silent = createServer((socket) => socket.destroy());
await once(silent.listen(0, '127.0.0.1'), 'listening');
afterAll(() => void silent.close());
const GATEWAY = `127.0.0.1:${(silent.address() as AddressInfo).port}`;

let folder: string;
let done: string[];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-enroll-'));
  done = [];
});
afterEach(() => rm(folder, { recursive: true }));

const entry = (name: string) => ({
  binary_name: name,
  install_path: `/opt/${name}/bin`,
  data_dir: `/srv/${name}`,
  runtime: { type: 'systemd', unit: `${name}.service` } as const,
});

function found(name: string, chainId: string): DiscoveredNode {
  const component = { name, preset: name, version: 'v1', layout: 'file', services: [], config: entry(name) } as const;
  return { name: chainId, chainId, nodeType: 'full', components: [component] };
}

async function run(discovery: Partial<Discovery>, options: Partial<EnrollOptions> = {}): Promise<string> {
  const said: string[] = [];
  const paths = { config: join(folder, 'agent.yaml'), stateDir: join(folder, 'state') };
  await enrollHost(
    { ...paths, gateway: GATEWAY, token: 't', name: 'box', labels: {}, observe: false, dryRun: false, ...options },
    {
      discover: async () => ({ nodes: [], questions: [], notes: [], ...discovery }),
      readHost: async () => ({ facts: recordedHost({ services: [] }), missing: new Set(), isClosed: async () => true }),
      service: {
        install: async () => void done.push('install'),
        isRunning: async () => true,
        restart: async () => void done.push('restart'),
      },
      say: (line) => said.push(line),
    },
  );
  return said.join('\n');
}

async function writeConfig(fields: object = {}): Promise<string> {
  const base = { control_plane: { address: GATEWAY, tls: {} }, state_dir: join(folder, 'state') };
  const text = JSON.stringify({ ...base, components: [entry('geth')], ...fields });
  await writeFile(join(folder, 'agent.yaml'), text);
  return text;
}

it.each<[string, Partial<Discovery>]>([
  ['no node was found', {}],
  ['only if no other node has its validator key', {}],
  ['with the flags shown', { nodes: [found('geth', 'holesky')], questions: [{ id: 'a:chain', text: 'Which chain?' }] }],
])('installs and writes nothing when discovery is unsure: %s', async (message, discovery) => {
  await expect(run(discovery)).rejects.toMatchObject({ code: 'not_agreed', message: expect.stringContaining(message) });
  expect([await readdir(folder), done]).toEqual([[], []]);
});

it('names each of several nodes after its chain, and a dry run changes nothing', async () => {
  const said = await run({ nodes: [found('geth', 'holesky'), found('gaia', 'cosmoshub-4')] }, { dryRun: true });
  expect(said).toContain('Would join as box-holesky on holesky.\nWould join as box-cosmoshub-4 on cosmoshub-4.');
  expect([await readdir(folder), done]).toEqual([[], []]);
});

it.each<[string, object, Partial<EnrollOptions>]>([
  ['--observe was given', {}, { observe: true }],
  ['the chain of geth in agent.yaml could not be determined', {}, {}],
])('keeps an existing agent.yaml and refuses: %s', async (message, fields, options) => {
  const text = await writeConfig(fields);
  await expect(run({ nodes: [found('gaia', 'cosmoshub-4')] }, options)).rejects.toThrow(message);
  expect([await readFile(join(folder, 'agent.yaml'), 'utf8'), done]).toEqual([text, []]);
});

it('enrolls only the nodes of an existing agent.yaml that have not joined', async () => {
  await writeConfig({ nodes: [{ name: 'hub', components: [entry('gaia')] }] });
  await storeCredential(join(folder, 'state'), { nodeId: 'id', nodeName: 'old', credential: 'c' });
  const said = await run({ nodes: [found('geth', 'holesky'), found('gaia', 'cosmoshub-4')] }, { dryRun: true });
  expect(said.match(/Would join.*/g)).toEqual(['Would join as box-hub on cosmoshub-4.']);
});
