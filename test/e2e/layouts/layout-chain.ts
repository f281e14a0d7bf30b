import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { CreateRolloutInput } from '@hoodcloud/contracts/http/rollout-requests';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { until } from '@hoodcloud/testkit/until';
import { type ManifestFields, writeManifest } from '../stack/chain-folder.ts';
import type { Api } from './api.ts';

export const NODE_TYPE = 'full';

type Options = Partial<CreateRolloutInput>;

/** A rollout that has finished or paused. */
export interface Outcome {
  readonly rollout: RolloutDetail;
  readonly nodes: readonly RolloutNodeView[];
  /** The first node. */
  readonly node: RolloutNodeView;
  /** The first node's status, phase and error, such as `rolled_back ROLLED_BACK: …`. Matching it shows why a test fails. */
  readonly summary: string;
}

/** The manifests and rollouts of one chain. */
export class LayoutChain {
  readonly id: string;
  readonly #configDir: string;
  readonly #api: Api;

  constructor(id: string, configDir: string, api: Api) {
    this.id = id;
    this.#configDir = configDir;
    this.#api = api;
  }

  /** Writes a manifest. The chain, node type and `target_version` (the ID) are filled in. @returns the upgrade ID */
  offer(upgradeId: string, fields: ManifestFields): string {
    mkdirSync(join(this.#configDir, 'upgrades', this.id), { recursive: true });
    const common = { upgrade_id: upgradeId, chain_profile_id: this.id, node_type: NODE_TYPE };
    return writeManifest(this.#configDir, { ...common, target_version: upgradeId, ...fields });
  }

  plan(upgradeId: string, options: Options = {}): Promise<RolloutPlanView> {
    return this.#api.post('/rollouts/plan', this.#request(upgradeId, options));
  }

  /** Creates and starts a rolling rollout. @returns its ID @throws Error with the API's refusal */
  async start(upgradeId: string, options: Options = {}): Promise<string> {
    const { id } = await this.#api.post<RolloutDetail>('/rollouts', this.#request(upgradeId, options));
    await this.#api.post(`/rollouts/${id}/start`);
    return id;
  }

  /** Runs a rollout until it finishes. One that pauses is canceled, so that the next one can start. */
  async upgrade(upgradeId: string, options: Options = {}): Promise<Outcome> {
    const outcome = await this.settled(await this.start(upgradeId, options));
    if (outcome.rollout.status === 'paused') await this.cancel(outcome.rollout.id);
    return outcome;
  }

  /** Runs a rollout until it pauses for a stalled health check. */
  async stall(upgradeId: string): Promise<Outcome> {
    const id = await this.start(upgradeId);
    return this.until(id, ({ status, in_flight_nodes }) => status === 'paused' && in_flight_nodes > 0);
  }

  /** Rolls a finished or stalled rollout back, and waits for the result. */
  async rollBack({ rollout: { id } }: Outcome): Promise<Outcome> {
    await this.#api.post(`/rollouts/${id}/rollback`);
    return this.until(id, (rollout) => rollout.direction === 'rollback' && isSettled(rollout));
  }

  async cancel(id: string): Promise<void> {
    await this.#api.post(`/rollouts/${id}/cancel`);
    await this.until(id, ({ ended_at }) => ended_at !== null);
  }

  /** Waits until the rollout has finished or paused, and no node is in flight. */
  settled(id: string): Promise<Outcome> {
    return this.until(id, isSettled);
  }

  async until(id: string, wanted: (rollout: RolloutDetail) => boolean): Promise<Outcome> {
    const poll = async (): Promise<RolloutDetail> => {
      const rollout = await this.#api.get<RolloutDetail>(`/rollouts/${id}`);
      if (wanted(rollout)) return rollout;
      throw new Error(JSON.stringify({ status: rollout.status, why: rollout.why }));
    };
    const rollout = await until(`the expected state of rollout ${id}`, () => this.#api.paced(poll));
    const { items: nodes } = await this.#api.get<{ items: RolloutNodeView[] }>(`/rollouts/${id}/nodes`);
    const [node] = nodes;
    if (node === undefined) throw new Error(`rollout ${id} has no nodes: ${JSON.stringify(rollout.why)}`);
    const detail = node.error_message ?? node.status_reason?.sentence ?? '';
    return { rollout, nodes, node, summary: `${node.status} ${node.upgrade_phase}: ${detail}` };
  }

  #request(upgradeId: string, options: Options): CreateRolloutInput {
    const common = { chain_profile_id: this.id, node_type: NODE_TYPE, upgrade_id: upgradeId };
    return { ...common, strategy: 'rolling', retry_failed: true, ...options };
  }
}

function isSettled({ status, in_flight_nodes }: RolloutDetail): boolean {
  return status !== 'pending' && status !== 'running' && in_flight_nodes === 0;
}
