import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import { HealthProbesSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import { expect, it, onTestFinished } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { program, ReleaseHost } from '../../testing/runtime/release-host.ts';
import { type ClientCheck, checkClient } from './client-check.ts';

const CORE = 'https://bitcoincore.org/bin/bitcoin-core-30.0/bitcoin-30.0-x86_64-linux-gnu.tar.gz';
const KNOTS = { getnetworkinfo: { subversion: '/Satoshi:29.1.0/Knots:20250903/' } };
const GETH = 'docker.io/ethereum/client-go:v1.17.0@sha256:0';

async function check(
  preset: string,
  url: string,
  results: Record<string, unknown>,
  more: object = {},
): Promise<string> {
  const server = await JsonServer.listen(({ body }) => [200, { result: results[Object(body).method] }]);
  onTestFinished(() => server.close());
  const probes = new ComponentProbes({ endpoints: { rpc: { url: server.url } } });
  const runtime = { status: async () => ({ mainPid: null }) };
  const params = { preset, probes, runtime, artifact: { url }, ...more } as unknown as ClientCheck;
  return checkClient(params).then(String, ({ code, message }) => `${code}: ${message}`);
}

it.each([
  ['Knots is not replaced by Core', 'bitcoin-core', CORE, KNOTS, /^client_mismatch: .*Knots/],
  [
    'Knots is not replaced by Core from a mirror',
    'bitcoin-core',
    CORE.replace('//', '//mirror.example/'),
    KNOTS,
    /^client_mismatch/,
  ],
  [
    'Knots gets any other release with a note',
    'bitcoin-core',
    'https://example.org/bitcoind',
    KNOTS,
    /^the node .*fork/,
  ],
  ['Core passes', 'bitcoin-core', CORE, { getnetworkinfo: { subversion: '/Satoshi:29.1.0(mine)/' } }, /^$/],
  ['BSC is not replaced by geth', 'geth', GETH, { eth_chainId: '0x38' }, /^client_mismatch: .*"56"/],
  ['geth on a private chain gets a note', 'geth', GETH, { eth_chainId: '0x12345' }, /^the node is on the chain/],
])('%s', async (_, preset, url, results, expected) => {
  expect(await check(preset, url, results)).toMatch(expected);
});

it('says that progress is not checked on an Avalanche node without a C-Chain', async () => {
  const values = [{ name: 'avalanche_c_height', path: 'checks.C.height', type: 'number', fallback: -1 }];
  const healthProbes = create(HealthProbesSchema, { probes: [{ endpoint: 'rpc', path: '/ext/health', values }] });
  expect(await check('avalanchego', '', {}, { healthProbes })).toContain('its progress is not checked');
});

it("Polkadot's workers go to --workers-path, and the upgrade is refused until agent.yaml allows that", async () => {
  const name = 'polkadot-execute-worker';
  const releaseFiles: string[] = [];
  const installed = { 'opt/polkadot': await program('1'), [`workers/${name}`]: await program('1') };
  const host = await ReleaseHost.make('opt/polkadot', installed, () => ({ releaseFiles }));
  const node = spawn('sh', ['-c', 'echo; read line', 'polkadot', '--workers-path', join(host.root, 'workers')]);
  onTestFinished(async () => {
    node.kill();
    await host.dispose();
  });
  await once(node.stdout, 'data'); // `spawn` can return before the kernel has set the command line
  const files = [{ path: name, member: null, ...host.publish(await program('worker 2')) }];
  const artifact = host.offer(await program('2'), { files });
  const runtime = Object.assign(host.files, { status: async () => ({ mainPid: node.pid }) });
  expect(await check('polkadot', '', {}, { artifact, runtime })).toContain(
    `release_files: [${host.root}/workers/${name}]`,
  );

  releaseFiles.push(join(host.root, 'workers', name));
  expect(await check('polkadot', '', {}, { artifact, runtime })).toBe('');
  const upgraded = await host.upgrade(artifact);
  expect([await host.read('opt'), await host.read('workers')]).toEqual([{ polkadot: '2' }, { [name]: 'worker 2' }]);
  await host.rollBack(upgraded);
  expect(await host.read('workers')).toEqual({ [name]: '1' });
}, 60_000);
