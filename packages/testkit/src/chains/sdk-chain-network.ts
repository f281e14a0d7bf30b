import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { until } from '../until.ts';
import type { Validator, ValidatorPlace } from './cometbft-network.ts';
import { rpc } from './cometbft-rpc.ts';
import { type Proposal, proposalJson, softwareUpgrade } from './sdk-proposals.ts';
import { setTomlKey } from './toml-edit.ts';

const run = promisify(execFile);
const CHAIN_ID = 'forkd-1';

export interface ChainParameters {
  /** 1 by default. `submit` and `vote` each wait for a block, so they need 10 or more. */
  readonly votingSeconds?: number;
  /** Two days by default. */
  readonly depositSeconds?: number;
  /** A validator that misses more than half of this many blocks is jailed. By default, no test lasts that long. */
  readonly signedBlocksWindow?: number;
  /** The pause after a block; 1500 by default. */
  readonly commitTimeoutMs?: number;
}

export interface SdkPlace extends ValidatorPlace {
  /** It follows the chain without a stake, as a sentry or an RPC node does. */
  readonly follower?: boolean;
  /** 100,000,000 by default. */
  readonly stake?: number;
  /** The names of its only peers. By default it is connected to every other node. */
  readonly peers?: readonly string[];
}

interface TransactionResult {
  readonly code: number;
  readonly log: string;
}

/** A node's whole `app.toml`; halt height 0 means none. Pruning in the background would wake it 100 times a second. */
export function appToml(haltHeight: number): string {
  return `minimum-gas-prices = "0stake"\nhalt-height = ${haltHeight}\niavl-sync-pruning = true\n\n[grpc]\nenable = false\n`;
}

/** The files and accounts of a new Cosmos SDK chain. */
export class SdkNetwork {
  /** Every node, including those without a stake. */
  readonly validators: (Validator & SdkPlace)[] = [];
  readonly #binary: string;
  readonly #dir: string;
  #proposals = 0;

  private constructor(binary: string, dir: string) {
    this.#binary = binary;
    this.#dir = dir;
  }

  /** Writes one home directory per validator below `dir`. */
  static async create(
    binary: string,
    dir: string,
    places: readonly SdkPlace[],
    parameters: ChainParameters = {},
  ): Promise<SdkNetwork> {
    const network = new SdkNetwork(binary, dir);
    await network.#writeGenesis(places, parameters);
    for (const place of places) {
      const peers = places.filter(({ name }) => place.peers?.includes(name) ?? name !== place.name);
      const addresses = await Promise.all(peers.map((peer) => network.#peerAddress(peer)));
      network.validators.push(await network.#configure(place, addresses, parameters));
    }
    return network;
  }

  /**
   * Broadcasts a proposal and every validator's vote for it. Voting lasts one second, so the chain has to be
   * paused meanwhile: then one block takes all of these transactions, however slow the machine is.
   */
  async propose(proposal: Proposal): Promise<void> {
    await this.#broadcastProposal(proposal);
    for (const { name: voter } of this.#voters)
      await this.#transact(voter, 'gov', 'vote', String(this.#proposals), 'yes');
  }

  /** As `propose`, for an upgrade plan. */
  proposeUpgrade(name: string, height: number, info = ''): Promise<void> {
    return this.propose({ title: name, messages: [softwareUpgrade(name, height, info)] });
  }

  /** Submits a proposal to a running chain and waits for its block. @returns its number */
  async submit(proposal: Proposal): Promise<number> {
    await this.#included(await this.#broadcastProposal(proposal));
    return this.#proposals;
  }

  /** Casts the vote of every validator and waits for its block. The result comes when the voting period ends. */
  async vote(proposal: number, option: 'yes' | 'no'): Promise<void> {
    const cast = ({ name }: Validator) => this.#transact(name, 'gov', 'vote', String(proposal), option);
    for (const hash of await Promise.all(this.#voters.map(cast))) await this.#included(hash);
  }

  /** Cancels an open proposal as its proposer, which removes it from the chain's state. */
  async withdraw(proposal: number): Promise<void> {
    await this.#included(await this.#transact('proposer', 'gov', 'cancel-proposal', String(proposal)));
  }

  /** Changes a validator's own stake, which starts at 100,000,000. Below 1,000,000 it has no voting power. */
  async changeStake(name: string, by: number): Promise<void> {
    const operator = await this.#cli('client', 'keys', 'show', name, '--bech', 'val', '--address', ...this.#keyring);
    const verb = by < 0 ? 'unbond' : 'delegate';
    await this.#included(await this.#transact(name, 'staking', verb, operator.trim(), `${Math.abs(by)}stake`));
  }

  async unjail(name: string): Promise<void> {
    await this.#included(await this.#transact(name, 'unjail'));
  }

  async #broadcastProposal(proposal: Proposal): Promise<string> {
    const file = join(this.#dir, 'proposal.json');
    await writeFile(file, proposalJson(proposal));
    const hash = await this.#transact('proposer', 'gov', 'submit-proposal', file);
    this.#proposals += 1;
    return hash;
  }

  async #included(hash: string): Promise<void> {
    const search = `tx_search?query="tx.hash='${hash}'"`;
    let result: TransactionResult | undefined;
    await until(`a block with transaction ${hash}`, async () => {
      const { txs } = (await rpc(this.validators[0]?.rpcUrl ?? '', search)) as {
        txs: readonly { tx_result: TransactionResult }[];
      };
      result = txs[0]?.tx_result;
      return result !== undefined;
    });
    if (result?.code !== 0) throw new Error(`transaction ${hash} failed: ${result?.log}`);
  }

  /** @returns the hash of the transaction */
  async #transact(from: string, ...words: string[]): Promise<string> {
    const [first] = this.validators;
    const flags = ['--from', from, '--node', first?.rpcUrl ?? '', '--gas', '5000000', '--yes', '--output', 'json'];
    const answer = await this.#cli('client', ...words, ...flags, '--chain-id', CHAIN_ID, ...this.#keyring);
    const { code, txhash } = JSON.parse(answer);
    if (code !== 0) throw new Error(`${words.join(' ')} was refused: ${answer}`);
    return txhash;
  }

  async #writeGenesis(
    places: readonly SdkPlace[],
    { votingSeconds = 1, depositSeconds = 172_800, signedBlocksWindow = 10_000 }: ChainParameters,
  ): Promise<void> {
    const names = places.map(({ name }) => name);
    await Promise.all(['client', ...names].map((name) => this.#cli(name, 'init', name, '--chain-id', CHAIN_ID)));
    const staked = places.filter(({ follower }) => !follower);
    for (const name of ['proposer', ...staked.map((place) => place.name)]) {
      const { address } = JSON.parse(
        await this.#cli('client', 'keys', 'add', name, '--output', 'json', ...this.#keyring),
      );
      await this.#cli('client', 'genesis', 'add-genesis-account', address, '1000000000000stake');
    }
    const genesis = this.#config('client', 'genesis.json');
    await mkdir(this.#config('client', 'gentx'));
    for (const { name, host, stake = 100_000_000 } of staked) {
      await copyFile(genesis, this.#config(name, 'genesis.json'));
      const output = ['--output-document', this.#config('client', `gentx/${name}.json`)];
      const flags = ['--chain-id', CHAIN_ID, '--ip', host, ...output, ...this.#keyring];
      await this.#cli(name, 'genesis', 'gentx', name, `${stake}stake`, ...flags);
    }
    await this.#cli('client', 'genesis', 'collect-gentxs');
    const document = JSON.parse(await readFile(genesis, 'utf8'));
    Object.assign(document.app_state.gov.params, {
      voting_period: `${votingSeconds}s`,
      expedited_voting_period: `${votingSeconds / 2}s`,
      max_deposit_period: `${depositSeconds}s`,
    });
    Object.assign(document.app_state.slashing.params, {
      signed_blocks_window: String(signedBlocksWindow),
      downtime_jail_duration: '1s',
    });
    for (const name of names) await writeFile(this.#config(name, 'genesis.json'), JSON.stringify(document));
  }

  async #peerAddress({ name, host, p2pPort }: ValidatorPlace): Promise<string> {
    const { priv_key } = JSON.parse(await readFile(this.#config(name, 'node_key.json'), 'utf8'));
    // A node's ID is the start of the hash of its public key, which is the second half of the private one.
    const id = createHash('sha256').update(Buffer.from(priv_key.value, 'base64').subarray(32)).digest('hex');
    return `${id.slice(0, 40)}@${host}:${p2pPort}`;
  }

  async #configure(
    place: SdkPlace,
    peers: readonly string[],
    { commitTimeoutMs = 1500 }: ChainParameters,
  ): Promise<Validator & SdkPlace> {
    const { name, host, p2pPort, rpcPort, metricsPort } = place;
    const settings = [
      ['rpc', 'laddr', `tcp://${host}:${rpcPort}`],
      ['rpc', 'pprof_laddr', ''],
      ['p2p', 'laddr', `tcp://${host}:${p2pPort}`],
      ['p2p', 'persistent_peers', peers.join(',')],
      ['p2p', 'addr_book_strict', false],
      ['p2p', 'pex', place.peers === undefined],
      ['consensus', 'timeout_commit', `${commitTimeoutMs}ms`],
      // Rounds stay short, so that a paused chain continues promptly.
      ['consensus', 'timeout_propose_delta', '0s'],
      ['consensus', 'timeout_prevote_delta', '0s'],
      ['consensus', 'timeout_precommit_delta', '0s'],
      ['instrumentation', 'prometheus', true],
      ['instrumentation', 'prometheus_listen_addr', `${host}:${metricsPort}`],
    ] as const;
    const file = this.#config(name, 'config.toml');
    let toml = await readFile(file, 'utf8');
    for (const [section, key, value] of settings) toml = setTomlKey(toml, section, key, value);
    await writeFile(file, toml);
    await writeFile(this.#config(name, 'app.toml'), appToml(0));
    const { address } = JSON.parse(await readFile(this.#config(name, 'priv_validator_key.json'), 'utf8'));
    const urls = { rpcUrl: `http://${host}:${rpcPort}`, metricsUrl: `http://${host}:${metricsPort}/metrics` };
    return { ...place, ...urls, address, home: join(this.#dir, name) };
  }

  get #voters(): Validator[] {
    return this.validators.filter(({ follower }) => !follower);
  }

  get #keyring(): string[] {
    return ['--keyring-backend', 'test', '--keyring-dir', join(this.#dir, 'client')];
  }

  #config(home: string, file: string): string {
    return join(this.#dir, home, 'config', file);
  }

  async #cli(home: string, ...words: string[]): Promise<string> {
    const env = { ...process.env, HOME: this.#dir };
    return (await run(this.#binary, [...words, '--home', join(this.#dir, home)], { env })).stdout;
  }
}
