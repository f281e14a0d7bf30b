import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Host } from '../host-lab/lab-host.ts';
import { type ChainBinary, ensureBinary, type GoProgram } from './go-binaries.ts';

const VERSION = 'v1.13.5';
const AVALANCHEGO: GoProgram = {
  name: 'AvalancheGo',
  module: 'github.com/ava-labs/avalanchego/main',
  buildSeconds: 240,
  versionArgument: '--version',
  needsCgo: true,
  experiment: 'nojsonv2', // with the new JSON decoder, it panics on its own built-in files
};

/** A local network of one node. With a public IP set, it does not look for a router. */
const CONFIG = {
  'network-id': 'local',
  'data-dir': '/var/lib/avalanchego',
  'chain-config-dir': '/etc/avalanchego/chains',
  'public-ip': '127.0.0.1',
  'bootstrap-ips': '',
  'bootstrap-ids': '',
  'sybil-protection-enabled': false,
  'network-health-min-conn-peers': 0,
};

const C_CHAIN_CONFIG = {
  'eth-apis': ['internal-blockchain', 'internal-transaction', 'internal-personal'],
  'keystore-insecure-unlock-allowed': true,
};

const UNIT_FILE = `[Service]
User=nobody
StateDirectory=avalanchego
ExecStart=/usr/local/bin/avalanchego --config-file=/etc/avalanchego/node.json --fd-limit=4096
Restart=always

[Install]
WantedBy=multi-user.target
`;

/** The test account that every local network funds. Its key is published in AvalancheGo's source. */
const ACCOUNT = '0x8db97C7cEcE249c2b98bDC0226Cc4C2A57BF52FC';

async function publishedKey(): Promise<string> {
  const { stdout } = await promisify(execFile)('go', [
    'mod',
    'download',
    '-json',
    `github.com/ava-labs/avalanchego@${VERSION}`,
  ]);
  const file = join(JSON.parse(stdout).Dir, 'genesis/genesis_local.go');
  const key = new RegExp(`([0-9a-f]{64}) => ${ACCOUNT}`).exec(await readFile(file, 'utf8'))?.[1];
  if (key === undefined) throw new Error(`${file} no longer names the key of ${ACCOUNT}`);
  return key;
}

/** The C-Chain makes a block only for a transaction. The node forgets the account at each restart. */
const sender = (key: string): string => `while sleep 3; do
  ${call('eth_sendTransaction', { from: ACCOUNT, to: ACCOUNT })} | grep -q result && continue
  ${call('personal_importRawKey', key, '')}
  ${call('personal_unlockAccount', ACCOUNT, '', 0)}
done`;

function call(method: string, ...params: readonly unknown[]): string {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
  return `curl -s -H content-type:application/json http://127.0.0.1:9650/ext/bc/C/rpc -d '${body}'`;
}

/** Builds it unless it is cached. @throws BuildError when Go is missing or the build fails */
export function ensureAvalanchego(): Promise<ChainBinary> {
  return ensureBinary(AVALANCHEGO, VERSION);
}

/** Starts AvalancheGo with a config file, as its installer does, and a sender of transactions. */
export async function runAvalanchego(host: Host): Promise<void> {
  await host.writeFile('/usr/local/bin/avalanchego', await readFile((await ensureAvalanchego()).path), 0o755);
  await host.writeFile('/etc/avalanchego/node.json', JSON.stringify(CONFIG));
  await host.writeFile('/etc/avalanchego/chains/C/config.json', JSON.stringify(C_CHAIN_CONFIG));
  await host.writeFile('/etc/systemd/system/avalanchego.service', UNIT_FILE);
  await host.sh('systemctl daemon-reload; systemctl enable -q --now avalanchego');
  await host.writeFile('/opt/sender.sh', sender(await publishedKey()));
  await host.must('systemd-run', '--unit', 'sender', 'sh', '/opt/sender.sh');
}

/** The C-Chain's height, by another request than the preset's. */
export async function avalancheHeight(host: Host): Promise<number> {
  return Number(JSON.parse(await host.sh(call('eth_blockNumber'))).result);
}
