import { readFile } from 'node:fs/promises';
import type { Host } from '../host-lab/lab-host.ts';

/** Debian's `/usr/bin/litecoind` is a script that starts this. */
const DEBIAN_BINARY = '/usr/lib/litecoin/litecoind';

/** Where a Litecoin Core node lives inside a lab host. */
export const LITECOIN_ON_HOST = {
  unit: 'litecoind.service',
  user: 'litecoin',
  binary: '/usr/local/bin/litecoind',
  dataDir: '/var/lib/litecoind',
  cookie: '/var/lib/litecoind/regtest/.cookie',
  rpcUrl: 'http://127.0.0.1:19443',
} as const;

const { unit, user, binary, dataDir } = LITECOIN_ON_HOST;
const CLI = `/usr/bin/litecoin-cli -datadir=${dataDir}`;

/** A private chain without peers. Once MWEB is active a block needs a wallet's transaction, so it never activates. */
const CONFIG = `regtest=1
disablewallet=1
dbcache=8
[regtest]
listen=0
connect=0
dnsseed=0
vbparams=mweb:-2:0
`;

const UNIT_FILE = `[Service]
Type=forking
User=${user}
ExecStart=${binary} -daemon -pid=/run/litecoind/pid -datadir=${dataDir}
PIDFile=/run/litecoind/pid
RuntimeDirectory=litecoind
Restart=on-failure
TimeoutStopSec=600
ProtectSystem=full
PrivateTmp=true
MemoryDenyWriteExecute=true

[Install]
WantedBy=multi-user.target
`;

/** Stands in for the network: it adds a block each second while the node answers. */
const MINER_FILE = `[Service]
User=${user}
ExecStart=/bin/sh -c 'while sleep 1; do ${CLI} generatetodescriptor 1 "raw(51)" >/dev/null 2>&1; done'

[Install]
WantedBy=multi-user.target
`;

/** Debian has one build of litecoind. Appending a version makes a release that runs the same and has its own hash. */
export async function litecoindBuild(version: string): Promise<Buffer> {
  return Buffer.concat([await readFile(DEBIAN_BINARY), Buffer.from(version)]);
}

/** Installs litecoind as a forking unit with cookie authentication, and starts it with a miner. */
export async function installLitecoind(host: Host, build: Buffer): Promise<void> {
  await host.writeFile(binary, build, 0o755);
  await host.writeFile(`${dataDir}/litecoin.conf`, CONFIG);
  await host.writeFile(`/etc/systemd/system/${unit}`, UNIT_FILE);
  await host.writeFile('/etc/systemd/system/litecoin-miner.service', MINER_FILE);
  await host.sh(`flock /run/useradd.lock useradd --system --home-dir ${dataDir} --shell /usr/sbin/nologin ${user}
chown -R ${user}: ${dataDir}
systemctl daemon-reload; systemctl enable -q --now ${unit} litecoin-miner.service`);
}

/** Asks the node with its own client, independently of the agent. */
export async function litecoinCli(host: Host, ...words: readonly string[]): Promise<string> {
  return (await host.must(...CLI.split(' '), ...words)).trim();
}
