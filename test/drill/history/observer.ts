import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readdirSync, readFileSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { rpc, status } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import type { NodeTruth, Truth } from './history.ts';

const ANSWER_MS = 2_000;
const BLOCKS_KEPT = 20;

type Block = { evidence: { evidence: unknown[] }; last_commit: { signatures: { validator_address: string }[] } };

/** Reads the truth from the hosts' processes and disks, and from the chain. It asks the product nothing. */
export class Observer {
  readonly #witness: Host;
  readonly #validatorKey: string;
  #chain = { height: 0, votes: '', hasEvidence: false };

  /** @param witness a node of another operator */
  constructor(witness: Host, validatorKey: string) {
    this.#witness = witness;
    this.#validatorKey = validatorKey;
  }

  async look(hosts: readonly Host[]): Promise<Truth> {
    const nodes = Promise.all(hosts.map(async (host) => [host.name, await this.#lookAt(host)] as const));
    // The witness restarts at a fork. The blocks that were not read are read next time.
    await this.#followChain().catch(() => undefined);
    return { ...this.#chain, nodes: Object.fromEntries(await nodes) };
  }

  async #lookAt(host: Host): Promise<NodeTruth> {
    const node = await nodeOn(host);
    if (node.loadedKey !== this.#validatorKey) return node;
    const info = (await rpc(rpcUrlOf(host), 'net_info', ANSWER_MS).catch(() => null)) as { n_peers: string } | null;
    return info ? { ...node, peers: Number(info.n_peers) } : node;
  }

  async #followChain(): Promise<void> {
    const url = rpcUrlOf(this.#witness);
    const latest = (await status(url, ANSWER_MS)).height;
    for (let height = this.#chain.height === 0 ? latest : this.#chain.height + 1; height <= latest; height += 1) {
      const { block } = (await rpc(url, `block?height=${height}`, ANSWER_MS)) as { block: Block };
      const hasVoted = block.last_commit.signatures.some((vote) => vote.validator_address === this.#validatorKey);
      this.#chain = {
        height,
        votes: `${this.#chain.votes}${hasVoted ? '.' : 'x'}`.slice(-BLOCKS_KEPT),
        hasEvidence: this.#chain.hasEvidence || block.evidence.evidence.length > 0,
      };
    }
  }
}

const rpcUrlOf = ({ ip }: Host): string => `http://${ip}:26657`;

async function nodeOn(host: Host): Promise<NodeTruth> {
  const answer = await status(rpcUrlOf(host), ANSWER_MS).catch(() => null);
  const processes = processesOn(host);
  const find = (pattern: RegExp): string | null => processes.find(({ command }) => pattern.test(command))?.path ?? null;
  const [node, agent, sidecar] = [
    find(/^\S*forkd start /),
    find(/^\S*bin\/hoodcloud-agent run/),
    find(/bin\/oracle infinity/),
  ];
  const file = (path: string): string => readFileSync(join(host.root, FORKD_ON_HOST.home, path), 'utf8');
  return {
    process: node,
    release: node && (releaseIn(`${node}/root${FORKD_ON_HOST.binary}.variant`) ?? releaseIn(`${node}/exe`)),
    height: answer?.height ?? null,
    loadedKey: answer?.address ?? null,
    keyFile: orNull(() => describeKey(file('config/priv_validator_key.json'))),
    signedHeight: orNull(() => Number(JSON.parse(file('data/priv_validator_state.json')).height)),
    moniker: orNull(() => /^moniker = "(.*)"/m.exec(file('config/config.toml'))?.[1]),
    haltHeight: orNull(() => Number(/^halt-height = (\d+)/m.exec(file('config/app.toml'))?.[1]) || null),
    agentProcess: agent,
    agentRelease: agent && releaseIn(`${agent}/exe`),
    sidecarRelease: sidecar && releaseIn(`${sidecar}/exe`),
  };
}

function describeKey(text: string): string {
  return `${JSON.parse(text).address} ${createHash('sha256').update(text).digest('hex').slice(0, 8)}`;
}

/** The host's own /proc also lists the processes of its containers. */
function processesOn(host: Host): { path: string; command: string }[] {
  const proc = orNull(() => `/proc/${Number(readFileSync(join(host.root, '../init.pid'), 'utf8'))}/root/proc`);
  // Early in its boot, a host still has the machine's, which lists the nodes of all hosts.
  if (proc === null || !orNull(() => statSync(proc).dev !== statSync('/proc').dev)) return [];
  const pids = (orNull(() => readdirSync(proc)) ?? []).filter((name) => /^\d+$/.test(name));
  return pids.map((pid) => ({
    path: `${proc}/${pid}`,
    command: orNull(() => readFileSync(`${proc}/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')) ?? '',
  }));
}

/** Every release of the lab names itself in its last line. */
function releaseIn(path: string): string | null {
  return orNull(() => {
    const file = openSync(path, 'r');
    try {
      const tail = Buffer.alloc(512);
      readSync(file, tail, 0, tail.length, Math.max(0, fstatSync(file).size - tail.length));
      return /\{"Release":"(.*?)"/.exec(tail.toString('latin1'))?.[1];
    } finally {
      closeSync(file);
    }
  });
}

/** Processes and files come and go while they are read. */
function orNull<T>(read: () => T | undefined): T | null {
  try {
    return read() ?? null;
  } catch {
    return null;
  }
}
