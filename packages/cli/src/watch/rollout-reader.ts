import type { Page } from '@hoodcloud/contracts/common/fields';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { ValidatorPage } from '@hoodcloud/contracts/http/signing';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import type { ApiClient } from '../api/api-client.ts';
import { allPages } from '../api/api-client.ts';
import { validatorsOfRollout } from '../signing/signing-command.ts';

export interface SeenRollout {
  readonly rollout: RolloutDetail;
  readonly nodes: readonly RolloutNodeView[];
  readonly validators?: ValidatorPage | null;
}

/** Up to this size each poll reads all nodes; above it, only those in progress, visible or named by an event. */
const SMALL = 500;
/** Every node is read again after this time. */
const WHOLE_EVERY_MS = 60_000;
/** The API's limit on ids per request. */
const MOST_IDS = 100;
/** Signatures arrive with heartbeats, which are rarer than polls. */
const VALIDATORS_EVERY_MS = 3000;

/** Polls a rollout. A poll costs about the same for fifty nodes as for ten thousand. */
export class RolloutReader {
  readonly #api: ApiClient;
  readonly #id: string;
  #nodes: readonly RolloutNodeView[] = [];
  #wholeAt = Number.NEGATIVE_INFINITY;
  #inSight: readonly string[] = [];
  #validators: ValidatorPage | null = null;
  #validatorsShown = 0;
  #validatorsAt = Number.NEGATIVE_INFINITY;
  readonly #stale = new Set<string>();

  constructor(api: ApiClient, id: string) {
    this.#api = api;
    this.#id = id;
  }

  /** Marks a node to be read by the next poll. */
  changed(nodeId: string): void {
    this.#stale.add(nodeId);
  }

  /** Sets the visible nodes, which every poll reads. */
  show(nodeIds: readonly string[]): void {
    this.#inSight = nodeIds;
  }

  /** Makes polls read this many of the chain's validators too. */
  showValidators(count: number): void {
    this.#validatorsShown = count;
  }

  /** @throws CliError if the server returns an error or is unreachable */
  async look(): Promise<SeenRollout> {
    const rollout = await this.#api.get<RolloutDetail>(PATHS.rollout(this.#id));
    const due = performance.now() - this.#wholeAt > WHOLE_EVERY_MS;
    if (due || rollout.total_nodes <= SMALL || this.#nodes.length === 0) await this.#readWhole();
    else await this.#readSome();
    if (this.#validatorsShown > 0 && performance.now() - this.#validatorsAt > VALIDATORS_EVERY_MS) {
      this.#validators = await validatorsOfRollout(this.#api, this.#id, this.#validatorsShown);
      this.#validatorsAt = performance.now();
    }
    return { rollout, nodes: this.#nodes, validators: this.#validators };
  }

  async #readWhole(): Promise<void> {
    this.#stale.clear();
    this.#nodes = await allPages<RolloutNodeView>(this.#api, PATHS.rolloutNodes(this.#id));
    this.#wholeAt = performance.now();
  }

  async #readSome(): Promise<void> {
    const moving = this.#nodes.filter(({ status }) => isInFlight(status)).map(({ node_id }) => node_id);
    const wanted = [...new Set([...this.#stale, ...this.#inSight, ...moving])].slice(0, MOST_IDS);
    if (wanted.length === 0) return;
    for (const id of wanted) this.#stale.delete(id);
    const query = { node_id: wanted.join(','), limit: MOST_IDS };
    const { items } = await this.#api.get<Page<RolloutNodeView>>(PATHS.rolloutNodes(this.#id), query);
    const fresh = new Map(items.map((node) => [node.node_id, node]));
    this.#nodes = this.#nodes.map((node) => fresh.get(node.node_id) ?? node);
  }
}
