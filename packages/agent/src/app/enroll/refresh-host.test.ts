import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { evaluateHost } from '../../discovery/rules/evaluate-host.ts';
import type { Answers } from '../../discovery/rules/findings.ts';
import { installed, recordedHost, unit } from '../../testing/recorded-host.ts';
import { refreshHost } from './refresh-host.ts';

const facts = recordedHost({
  files: installed('geth lighthouse', '/srv/geth', '/srv/lighthouse'),
  services: [
    unit('geth', '/usr/local/bin/geth --hoodi --http --datadir /srv/geth', { runs: [{ listens: [8545] }] }),
    unit('beacon', '/usr/local/bin/lighthouse bn --http --datadir /srv/lighthouse', { runs: [{ listens: [5052] }] }),
  ],
});
const entry = (name: string, service: string, endpoints: object) => ({
  binary_name: name,
  install_path: `/usr/local/bin/${name}`,
  data_dir: `/srv/${name}`,
  endpoints,
  runtime: { type: 'systemd', unit: `${service}.service` },
});
const GETH = entry('geth', 'geth', { rpc: { url: 'http://127.0.0.1:8545' } });
const BEACON = entry('lighthouse', 'beacon', { beacon: { url: 'http://127.0.0.1:5052' } });
const APART = {
  nodes: [
    { name: 'one', components: [GETH] },
    { name: 'two', components: [BEACON] },
  ],
};
const TOGETHER = { components: [GETH, BEACON] };

async function dryRun(nodes: object, answers: Answers): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-refresh-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const config = join(folder, 'agent.yaml');
  await writeFile(config, JSON.stringify({ control_plane: { address: 'a:1' }, state_dir: folder, ...nodes }));
  const said: string[] = [];
  const nothing = async (): Promise<void> => undefined;
  await refreshHost(
    { config, dryRun: true, answers },
    {
      discover: (given) => evaluateHost(facts, given),
      readHost: async () => ({ facts, missing: new Set(), isClosed: async () => false }),
      service: { install: nothing, restart: nothing, stop: nothing, isRunning: async () => true },
      say: (line) => said.push(line),
    },
  );
  return said.join('\n');
}

it.each(['geth', 'geth.service'])('part_of=%s makes one node of two that have joined', async (target) => {
  const said = await dryRun(APART, { values: { 'beacon:part_of': target } });
  expect(said).toMatch(/^The node two leaves the fleet.*\nlighthouse becomes part of the node one.*\nWould update/);
});

it('two answers that name each other leave one node', async () => {
  const said = await dryRun(APART, { values: { 'beacon:part_of': 'geth', 'geth:part_of': 'beacon' } });
  expect(said.match(/leaves the fleet/g)).toHaveLength(1);
});

it.each<[string, object, Answers]>([
  ['--answer beacon:part_of=none', TOGETHER, { values: { 'beacon:part_of': 'none' } }],
  ['--answer beacon:part_of=reth', APART, { values: { 'beacon:part_of': 'reth' } }],
  ['--answer becon:part_of=geth', APART, { values: { 'becon:part_of': 'geth' } }],
  ['--answer geth:chain=other', APART, { values: { 'geth:chain': 'other' } }],
  ['--answer geth:rpc=http://127.0.0.1:1', APART, { values: { 'geth:rpc': 'http://127.0.0.1:1' } }],
  ['--chain other', APART, { chain: 'other' }],
  ['--node-type validator', APART, { nodeType: 'validator' }],
])('warns that %s changes nothing', async (flag, nodes, answers) => {
  expect(await dryRun(nodes, answers)).toContain(`Warning: ${flag} was not used`);
});

it('says nothing about answers that agent.yaml already agrees with', async () => {
  const values = { 'beacon:part_of': 'geth', 'geth:part_of': 'none', 'geth:rpc': 'http://127.0.0.1:8545' };
  expect(await dryRun(TOGETHER, { values: { ...values, 'geth:metrics': 'none', 'geth:include': 'yes' } })).toBe('');
});
