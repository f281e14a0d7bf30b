import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { ChainBinary } from '@hoodcloud/testkit/chains/go-binaries';
import { exitCount, FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { until } from '@hoodcloud/testkit/until';
import { expect } from 'vitest';
import { runningSha256 } from '../cometbft-fleet.ts';
import { NODE_TYPE } from '../stack/real-chain.ts';
import { CHAIN, type SdkFleet } from './sdk-fleet.ts';

/** Long enough for the longest migration on a busy machine. */
const WITHIN_MS = 480_000;
const POLL_MS = 500;

/** A started rollout of one release over the SDK chain. */
export class ForkRollout {
  readonly id: string;
  readonly #fleet: SdkFleet;
  readonly #release: ChainBinary;
  readonly #exitsBefore: readonly number[];

  private constructor(fleet: SdkFleet, release: ChainBinary, id: string, exitsBefore: readonly number[]) {
    this.id = id;
    this.#fleet = fleet;
    this.#release = release;
    this.#exitsBefore = exitsBefore;
  }

  /** Creates and starts it with hoodctl. */
  static async start(fleet: SdkFleet, release: ChainBinary, ...flags: string[]): Promise<ForkRollout> {
    const exits = await fleet.chain.onEveryHost(exitCount);
    const words = ['--chain', CHAIN, '--type', NODE_TYPE, '--upgrade', release.release, ...flags];
    await fleet.plane.hoodctl.does('rollout', 'create', ...words, '--start');
    const { id } = await fleet.plane.hoodctl.latestRollout();
    return new ForkRollout(fleet, release, id, exits);
  }

  /** One that the control plane has created by itself, and that has not swapped a node yet. */
  static async follow(fleet: SdkFleet, release: ChainBinary, id: string): Promise<ForkRollout> {
    return new ForkRollout(fleet, release, id, await fleet.chain.onEveryHost(exitCount));
  }

  detail(): Promise<RolloutDetail> {
    return this.#fleet.plane.hoodctl.get(`/rollouts/${this.id}`);
  }

  async rows(): Promise<RolloutNodeView[]> {
    return (await this.#fleet.plane.hoodctl.get<Page<RolloutNodeView>>(`/rollouts/${this.id}/nodes`)).items;
  }

  /** Waits until `holds` is true; on a timeout the error shows the rollout as it was last. */
  async until(what: string, holds: (rollout: RolloutDetail, rows: RolloutNodeView[]) => boolean): Promise<void> {
    const check = async () => {
      const [rollout, rows] = [await this.detail(), await this.rows()];
      if (holds(rollout, rows)) return true;
      await sleep(POLL_MS);
      throw new Error(JSON.stringify({ rollout, rows }));
    };
    await until(what, check, WITHIN_MS);
  }

  untilArmed(): Promise<void> {
    return this.until(
      'every node to be armed',
      (_, rows) => rows.filter(({ staged }) => staged?.state === 'armed').length === 4,
    );
  }

  /** By node: how often its process has ended since the rollout was created. */
  async exits(): Promise<number[]> {
    const now = await this.#fleet.chain.onEveryHost(exitCount);
    return now.map((count, index) => count - (this.#exitsBefore[index] ?? 0));
  }

  /** Expects the rollout to complete at the first attempt, with every node healthy and running the release. */
  async expectCompleted(): Promise<void> {
    const hasFailed = ({ status }: RolloutNodeView) => status === 'failed' || status === 'rolled_back';
    await this.until('the rollout to end', ({ status }, rows) => status === 'completed' || rows.some(hasFailed));
    const ends = (await this.rows()).map(({ status, attempt_count, error_message }) => [
      status,
      attempt_count,
      error_message,
    ]);
    expect(ends).toEqual(Array(4).fill(['succeeded', 1, null]));
    for (const node of this.#fleet.ours) {
      expect(await runningSha256(node, FORKD_ON_HOST.unit), node.host.name).toBe(this.#release.sha256);
    }
    await this.#fleet.untilHealthy(this.#release.release);
  }

  /** Expects the chain to continue after the fork, and prints how long it was halted. @returns those seconds */
  async expectChainContinues(fork: number, what: string): Promise<number> {
    await this.#fleet.chain.untilHeight(fork + 2, WITHIN_MS);
    const seconds = await this.#fleet.chain.secondsHalted(fork);
    console.log(`${what}: ${seconds.toFixed(1)} s from the halt to the next block`);
    return seconds;
  }
}
