import { execFile } from 'node:child_process';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Validator, ValidatorPlace } from './cometbft-network.ts';
import { setTomlKey } from './toml-edit.ts';

const run = promisify(execFile);
const CHAIN_ID = 'forkd-1';
/** The account of the gov module, which alone may schedule an upgrade. */
const GOV_ACCOUNT = 'cosmos10d07y265gmmuvt4z0w9aw880jnsr700j6zn9kn';

/** A node's whole `app.toml`; halt height 0 means none. */
export function appToml(haltHeight: number): string {
  return `minimum-gas-prices = "0stake"\nhalt-height = ${haltHeight}\n\n[grpc]\nenable = false\n`;
}

/** The files and accounts of a new Cosmos SDK chain whose validators have equal stakes. */
export class SdkNetwork {
  readonly validators: Validator[] = [];
  readonly #binary: string;
  readonly #dir: string;
  #proposals = 0;

  private constructor(binary: string, dir: string) {
    this.#binary = binary;
    this.#dir = dir;
  }

  /** Writes one home directory per validator below `dir`. */
  static async create(binary: string, dir: string, places: readonly ValidatorPlace[]): Promise<SdkNetwork> {
    const network = new SdkNetwork(binary, dir);
    await network.#writeGenesis(places);
    const peers = await Promise.all(places.map((place) => network.#peerAddress(place)));
    for (const [index, place] of places.entries()) {
      network.validators.push(await network.#configure(place, peers.toSpliced(index, 1)));
    }
    return network;
  }

  /**
   * Broadcasts an upgrade proposal and every validator's vote for it. Voting lasts one second, so the chain has to be
   * paused meanwhile: then one block takes all of these transactions, however slow the machine is.
   */
  async proposeUpgrade(name: string, height: number): Promise<void> {
    const plan = { name, height: String(height) };
    const messages = [{ '@type': '/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade', authority: GOV_ACCOUNT, plan }];
    const file = join(this.#dir, 'proposal.json');
    await writeFile(file, JSON.stringify({ title: name, summary: name, deposit: '10000000stake', messages }));
    await this.#transact('proposer', 'submit-proposal', file);
    this.#proposals += 1;
    for (const { name: voter } of this.validators) await this.#transact(voter, 'vote', String(this.#proposals), 'yes');
  }

  async #transact(from: string, ...words: string[]): Promise<void> {
    const [first] = this.validators;
    const flags = ['--from', from, '--node', first?.rpcUrl ?? '', '--gas', '500000', '--yes', '--output', 'json'];
    const answer = await this.#cli('client', 'gov', ...words, ...flags, '--chain-id', CHAIN_ID, ...this.#keyring);
    if (JSON.parse(answer).code !== 0) throw new Error(`gov ${words.join(' ')} was refused: ${answer}`);
  }

  async #writeGenesis(places: readonly ValidatorPlace[]): Promise<void> {
    const names = places.map(({ name }) => name);
    await Promise.all(['client', ...names].map((name) => this.#cli(name, 'init', name, '--chain-id', CHAIN_ID)));
    for (const name of ['proposer', ...names]) {
      const { address } = JSON.parse(
        await this.#cli('client', 'keys', 'add', name, '--output', 'json', ...this.#keyring),
      );
      await this.#cli('client', 'genesis', 'add-genesis-account', address, '1000000000000stake');
    }
    const genesis = this.#config('client', 'genesis.json');
    await mkdir(this.#config('client', 'gentx'));
    for (const { name, host } of places) {
      await copyFile(genesis, this.#config(name, 'genesis.json'));
      const output = ['--output-document', this.#config('client', `gentx/${name}.json`)];
      const flags = ['--chain-id', CHAIN_ID, '--ip', host, ...output, ...this.#keyring];
      await this.#cli(name, 'genesis', 'gentx', name, '100000000stake', ...flags);
    }
    await this.#cli('client', 'genesis', 'collect-gentxs');
    const document = JSON.parse(await readFile(genesis, 'utf8'));
    Object.assign(document.app_state.gov.params, { voting_period: '1s', expedited_voting_period: '0.5s' });
    for (const name of names) await writeFile(this.#config(name, 'genesis.json'), JSON.stringify(document));
  }

  async #peerAddress({ name, host, p2pPort }: ValidatorPlace): Promise<string> {
    const { body } = JSON.parse(await readFile(this.#config('client', `gentx/${name}.json`), 'utf8'));
    return `${String(body.memo).split('@')[0]}@${host}:${p2pPort}`;
  }

  async #configure(place: ValidatorPlace, peers: readonly string[]): Promise<Validator> {
    const { name, host, p2pPort, rpcPort, metricsPort } = place;
    const settings = [
      ['rpc', 'laddr', `tcp://${host}:${rpcPort}`],
      ['rpc', 'pprof_laddr', ''],
      ['p2p', 'laddr', `tcp://${host}:${p2pPort}`],
      ['p2p', 'persistent_peers', peers.join(',')],
      ['p2p', 'addr_book_strict', false],
      ['consensus', 'timeout_commit', '1500ms'],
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
