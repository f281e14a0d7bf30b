import { DEFAULT_PORTS } from '@hoodcloud/testkit/chains/cometbft-network';
import { height, rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { FORKD_ON_HOST, installForkd, setPauseAfter } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { appToml, type ChainParameters, SdkNetwork, type SdkPlace } from '@hoodcloud/testkit/chains/sdk-chain-network';
import type { Proposal } from '@hoodcloud/testkit/chains/sdk-proposals';
import type { HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import type { FleetNode } from '../cometbft-fleet.ts';

/** Enough blocks for a proposal to be included and tallied. */
const BLOCKS_UNTIL_FORK = 8;
const CURRENT_PLAN = 'abci_query?path="/cosmos.upgrade.v1beta1.Query/CurrentPlan"';

type Vote = { validator_address: string; block_id_flag: number };
type Commit = { signed_header: { commit: { signatures: Vote[] } } };

/**
 * A live Cosmos SDK chain with one node per systemd host. Once a fork is announced, the chain pauses at the block
 * before it until `resume` is called, so no test races against the height.
 */
export class SdkChain {
  readonly nodes: readonly FleetNode[];
  readonly network: SdkNetwork;

  constructor(nodes: readonly FleetNode[], network: SdkNetwork) {
    this.nodes = nodes;
    this.network = network;
  }

  static async start(
    lab: HostLab,
    layout: readonly Pick<SdkPlace, 'name' | 'follower' | 'peers' | 'stake'>[],
    binary: string,
    dir: string,
    parameters: ChainParameters = {},
  ): Promise<SdkChain> {
    const hosts = await Promise.all(layout.map(({ name }) => lab.up(name)));
    const places = hosts.map(({ name, ip }, index) => ({ ...layout[index], name, host: ip, ...DEFAULT_PORTS }));
    const network = await SdkNetwork.create(binary, dir, places, parameters);
    const nodes = network.validators.map((validator, index) => ({ host: hosts[index] as Host, validator }));
    await Promise.all(nodes.map(({ host, validator }) => installForkd(host, validator, binary)));
    const chain = new SdkChain(nodes, network);
    await chain.onEveryHost((host) => host.must('systemctl', 'start', FORKD_ON_HOST.unit));
    return chain;
  }

  onEveryHost<Result>(step: (host: Host) => Promise<Result>): Promise<Result[]> {
    return Promise.all(this.nodes.map(({ host }) => step(host)));
  }

  heights(): Promise<number[]> {
    return Promise.all(this.nodes.map(({ validator }) => height(validator.rpcUrl)));
  }

  /** The newest block whose commit is complete. Only the first node has to answer. */
  async finalHeight(): Promise<number> {
    return (await height(this.nodes[0]?.validator.rpcUrl ?? '')) - 1;
  }

  async untilHeight(wanted: number, withinMs?: number): Promise<void> {
    await until(
      `every node to be at height ${wanted}`,
      async () => Math.min(...(await this.heights())) >= wanted,
      withinMs,
    );
  }

  /** Passes an upgrade proposal by the votes of all validators. @returns the plan's height */
  async passProposal(plan: string): Promise<number> {
    const fork = (await this.pause()) + BLOCKS_UNTIL_FORK;
    await this.network.proposeUpgrade(plan, fork);
    await this.#pauseBefore(fork);
    const { response } = (await this.#rpc(CURRENT_PLAN)) as { response: { value: string | null } };
    if (!Buffer.from(response.value ?? '', 'base64').includes(plan)) throw new Error(`the plan ${plan} did not pass`);
    return fork;
  }

  /** Submits a proposal and every validator's vote to the paused chain, and pauses it again before they are tallied. */
  async openVote(proposal: Proposal): Promise<void> {
    let block = Math.max(...(await this.heights()));
    await this.network.propose(proposal);
    do {
      block += 1;
      await this.#pauseBefore(block + 1);
    } while (!(await this.#hasTransactions(block)));
  }

  /** Lets the chain make the block that tallies the open vote, which ends within one block interval. */
  async closeVote(): Promise<void> {
    await this.#pauseBefore(Math.max(...(await this.heights())) + 3);
  }

  /** Restarts every node with a halt height in its config, as its operator would. @returns that height */
  async setHaltHeight(): Promise<number> {
    const fork = (await this.pause()) + BLOCKS_UNTIL_FORK;
    await this.onEveryHost((host) =>
      host.sh(`cat >${FORKD_ON_HOST.appToml} <<'END'\n${appToml(fork)}END\nsystemctl restart ${FORKD_ON_HOST.unit}`),
    );
    await this.#pauseBefore(fork);
    return fork;
  }

  /** Waits until consensus has failed this many more times to agree on the next block. A round takes about a second. */
  async untilRoundsHavePassed(count: number): Promise<void> {
    const wanted = (await this.#round()) + count;
    await until(`consensus round ${wanted}`, async () => (await this.#round()) >= wanted);
  }

  async resume(): Promise<void> {
    await this.onEveryHost((host) => setPauseAfter(host, null));
  }

  /**
   * Seconds from the vote for the fork's block, on which the old binary halts, to the vote for the next block. They are
   * read from the chain: a block's time is the median time of the votes for the block before it.
   */
  async secondsHalted(fork: number): Promise<number> {
    await this.untilHeight(fork + 2);
    return this.secondsPerBlock(fork + 1, fork + 2);
  }

  /** The mean interval of these blocks, by their headers. */
  async secondsPerBlock(first: number, last: number): Promise<number> {
    return ((await this.#timeOf(last)) - (await this.#timeOf(first))) / 1000 / (last - first);
  }

  /** From the first of these nodes writing its plan file to the last of them starting its new process. */
  async millisecondsDown(nodes: readonly FleetNode[] = this.nodes): Promise<number> {
    const started = `systemctl show ${FORKD_ON_HOST.unit} -p ExecMainStartTimestamp --value --timestamp=us+utc`;
    const secondsOf = (script: string) => Promise.all(nodes.map(async ({ host }) => Number(await host.sh(script))));
    const halts = await secondsOf(`date -r ${FORKD_ON_HOST.planFile} +%s.%N`);
    const starts = await secondsOf(`date -d "$(${started})" +%s.%N`);
    return (Math.max(...starts) - Math.min(...halts)) * 1000;
  }

  /** Whether a node has voted for one of the blocks from `height` on. The newest commit may still be incomplete. */
  async hasSignedSince({ validator }: FleetNode, height: number): Promise<boolean> {
    for (let block = Math.min(...(await this.heights())) - 1; block >= height; block -= 1) {
      const { signed_header } = (await this.#rpc(`commit?height=${block}`)) as Commit;
      const isItsVote = (vote: Vote) => vote.validator_address === validator.address && vote.block_id_flag === 2;
      if (signed_header.commit.signatures.some(isItsVote)) return true;
    }
    return false;
  }

  /** How many commits of this range lack a node's vote. */
  async missedBetween({ validator }: FleetNode, first: number, last: number): Promise<number> {
    let missed = 0;
    for (let block = first; block <= last; block += 1) {
      const { signed_header } = (await this.#rpc(`commit?height=${block}`)) as Commit;
      if (!signed_header.commit.signatures.some((vote) => vote.validator_address === validator.address)) missed += 1;
    }
    return missed;
  }

  /** Pauses the chain. @returns its height; one more block may already have been agreed on */
  async pause(): Promise<number> {
    await this.onEveryHost((host) => setPauseAfter(host, 0));
    await this.untilRoundsHavePassed(1);
    return Math.max(...(await this.heights()));
  }

  async #pauseBefore(fork: number): Promise<void> {
    await this.onEveryHost((host) => setPauseAfter(host, fork - 1));
    await this.untilHeight(fork - 1);
  }

  async #hasTransactions(height: number): Promise<boolean> {
    const { block } = (await this.#rpc(`block?height=${height}`)) as { block: { data: { txs: readonly string[] } } };
    return block.data.txs.length > 0;
  }

  async #round(): Promise<number> {
    const { round_state } = (await this.#rpc('consensus_state')) as { round_state: { 'height/round/step': string } };
    return Number(round_state['height/round/step'].split('/')[1]);
  }

  async #timeOf(block: number): Promise<number> {
    const { header } = (await this.#rpc(`header?height=${block}`)) as { header: { time: string } };
    return Date.parse(header.time);
  }

  #rpc(path: string): Promise<unknown> {
    return rpc(this.nodes[0]?.validator.rpcUrl ?? '', path);
  }
}
