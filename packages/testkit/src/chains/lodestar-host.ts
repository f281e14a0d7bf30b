import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Host } from '../host-lab/lab-host.ts';
import { until } from '../until.ts';

export const LODESTAR_ON_HOST = {
  binary: '/usr/local/bin/lodestar',
  /** Bind the result of `ensureLodestar` here. */
  modules: '/opt/lodestar',
} as const;

/** An epoch has eight slots. */
const NETWORK = '--network dev --params.SECONDS_PER_SLOT 3';
const BEACON = '--eth1 false --discv5 false --rest.address 0.0.0.0 --rest.namespace *';

const SCRIPT_PATH = '/usr/local/lib/start.cjs';
const SCRIPT = `Object.assign(process.env, { NODE_BACKEND: 'js', LODESTAR_PRESET: 'minimal' });
// This release's beacon node may never finish its shutdown, and an upgrade kills no node.
process.once('SIGTERM', () => setTimeout(() => process.kill(process.pid, 'SIGKILL'), 3000).unref());
// Its native BLS module is not installed, so it gets the one in WebAssembly.
const withoutNative = (name) => name === '@chainsafe/blst' ? '@chainsafe/bls/types' : name.replace('./blst-native/', './herumi/');
require('node:module').registerHooks({ resolve: (name, context, next) => next(withoutNative(name), context) });
import('${LODESTAR_ON_HOST.modules}/node_modules/@chainsafe/lodestar/lib/index.js');
`;

/**
 * A release: a binary that runs Lodestar as its child.
 * @param keys the range of validators that it loads instead of the configured one
 */
export function lodestarRelease(version: string, keys = ''): Buffer {
  const source = `#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
int main(int argc, char **argv) {
  if (argc < 3) return puts("${version}") < 0;
  char *args[64] = {"node", "${SCRIPT_PATH}"}, *keys = "${keys}";
  for (int i = 1; i < argc; i++) args[i + 1] = *keys && !strcmp(argv[i - 1], "--interopIndexes") ? keys : argv[i];
  if (fork() == 0) return execvp("node", args);
  signal(SIGTERM, SIG_IGN); // systemd signals the child too
  int status;
  wait(&status);
  return WEXITSTATUS(status);
}`;
  const dir = mkdtempSync(join(tmpdir(), 'lodestar-'));
  try {
    execFileSync('gcc', ['-x', 'c', '-o', join(dir, 'lodestar'), '-'], { input: source });
    return readFileSync(join(dir, 'lodestar'));
  } finally {
    rmSync(dir, { recursive: true });
  }
}

export async function installLodestar(host: Host, release: Buffer): Promise<void> {
  await host.writeFile(SCRIPT_PATH, SCRIPT);
  await host.writeFile(LODESTAR_ON_HOST.binary, release, 0o755);
}

export function beaconUrl(host: Host): string {
  return `http://${host.ip}:9596`;
}

/** Starts a chain of 24 validators, and runs 0 to 17 of them so that it finalizes whatever the others do. */
export async function startBeaconChain(host: Host): Promise<void> {
  await startUnit(host, 'chain', `dev --genesisValidators 24 --startValidators 0..17 ${BEACON}`);
  await until('the first block', async () => Number((await nodeData(host, 'syncing')).head_slot) > 0);
}

/** Starts `beacon.service`, and a unit that dials the chain's node in place of peer discovery. */
export async function startBeaconNode(host: Host, chain: Host): Promise<void> {
  await host.writeFile('/etc/genesis.ssz', Buffer.from(await chain.sh('base64 /var/lib/chain/genesis.ssz'), 'base64'));
  await startUnit(host, 'beacon', `beacon --genesisStateFile /etc/genesis.ssz ${BEACON}`);
  const peer = `peerId=${(await nodeData(chain, 'identity')).peer_id}&multiaddr=/ip4/${chain.ip}/tcp/9000`;
  const api = `${beaconUrl(host)}/eth/v1`;
  const post = (route: string): string => `curl -so /dev/null -m 10 -X POST '${api}/lodestar/${route}?${peer}'`;
  // A node that is still behind after a sync learns its peer's new head only when they connect again.
  const isBehind = `curl -s ${api}/node/syncing | grep -q 'is_syncing":true'`;
  const dial = `${post('disconnect_peer')}; sleep 1; ${post('connect_peer')}; sleep 10`;
  await host.must('systemd-run', '--unit', 'dial', 'sh', '-c', `while sleep 2; do ${isBehind} && { ${dial}; }; done`);
  await until('a synced beacon node', async () => (await nodeData(host, 'syncing')).is_syncing === false);
}

/** Starts `validator.service` with the keymanager API. @param keys a range of validators, such as `18..21` */
export async function startValidatorClient(host: Host, keys: string | null, beacon: string): Promise<void> {
  const interop = keys === null ? '' : `--interopIndexes ${keys} `;
  await startUnit(host, 'validator', `validator ${interop}--keymanager --beaconNodes ${beacon}`);
  await until('the keymanager API', async () => (await host.exec('curl', '-s', 'http://127.0.0.1:5062')).code === 0);
}

async function startUnit(host: Host, name: string, args: string): Promise<void> {
  const unit = `[Service]
User=nobody
StateDirectory=${name}
WorkingDirectory=/var/lib/${name}
ExecStart=${LODESTAR_ON_HOST.binary} ${args} --dataDir /var/lib/${name} ${NETWORK}
Restart=on-failure
# The chain runs by the clock, and halts for good if a busy machine delays it by an epoch.
Nice=-10

[Install]
WantedBy=multi-user.target
`;
  await host.writeFile(`/etc/systemd/system/${name}.service`, unit);
  await host.sh(`systemctl daemon-reload; systemctl enable -q --now ${name}`);
}

async function nodeData(host: Host, route: string): Promise<Record<string, unknown>> {
  const response = await fetch(`${beaconUrl(host)}/eth/v1/node/${route}`);
  return ((await response.json()) as { data: Record<string, unknown> }).data;
}
