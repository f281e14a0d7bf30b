import { createHash } from 'node:crypto';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import { TemplateError } from '../config-rendering/go-template-renderer.ts';
import type { ConfigSource } from '../config-rendering/masked-render.ts';
import { type RenderedNode, type TemplateRenderer, templateVars } from '../config-rendering/render-configs.ts';
import { parseConfigChanges, type StoredConfigChange } from '../config-rendering/stored-config-change.ts';
import type { Db } from '../db/database.ts';
import type { RolloutDraft } from '../rollouts/create/rollout-draft.ts';

/** Files from older rollouts are assumed to have been overwritten. */
const MOST_ROLLOUTS = 10;

interface Written {
  readonly rollout: ConfigSource['rollout'];
  readonly changes: readonly StoredConfigChange[];
}

/**
 * Reconstructs the config files that earlier rollouts wrote. A file is rendered again from the rollout's stored
 * template, and is used only if its hash matches the file on the host.
 */
export class WrittenConfigs {
  readonly #renderer: TemplateRenderer;
  readonly #rollouts: readonly Written[];

  private constructor(renderer: TemplateRenderer, rollouts: readonly Written[]) {
    this.#renderer = renderer;
    this.#rollouts = rollouts;
  }

  static async load(db: Db, renderer: TemplateRenderer, { request, upgrade }: RolloutDraft): Promise<WrittenConfigs> {
    const rows = await db
      .selectFrom('rollouts')
      .select(['config_changes', 'chain_profile_id', 'binary_name', 'target_version'])
      .where('chain_profile_id', '=', request.chain_profile_id)
      .where('binary_name', '=', upgrade.binary_name ?? '')
      .where('started_at', 'is not', null)
      .where((where) => where(where.fn<number>('jsonb_array_length', ['config_changes']), '>', 0))
      .orderBy('started_at', 'desc')
      .limit(MOST_ROLLOUTS)
      .execute();
    const written = rows.map((rollout) => ({ rollout, changes: parseConfigChanges(rollout.config_changes) }));
    return new WrittenConfigs(renderer, written);
  }

  /** The rollout that wrote the current file; null when none did or the node's variables have changed since. */
  async find(node: RenderedNode, path: string, checksum: string): Promise<ConfigSource | null> {
    for (const { rollout, changes } of this.#rollouts) {
      const change = changes.find((one) => one.path === path);
      if (!change) continue;
      const source = { rollout, change, node };
      if ((await this.#hash(source)) === bareSha256(checksum)) return source;
    }
    return null;
  }

  async #hash({ rollout, change, node }: ConfigSource): Promise<string | null> {
    try {
      const vars = templateVars(change, rollout, node);
      const text = await this.#renderer.render({ name: change.template, text: change.text, vars });
      return createHash('sha256').update(text, 'utf8').digest('hex');
    } catch (error) {
      // The node no longer has a variable that the old template needs.
      if (error instanceof TemplateError) return null;
      throw error;
    }
  }
}
