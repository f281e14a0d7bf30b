import { createHash } from 'node:crypto';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { TemplateRequest } from './go-template-renderer.ts';
import { parseConfigChanges, type StoredConfigChange } from './stored-config-change.ts';

/** Implemented by `GoTemplateRenderer` in production. */
export interface TemplateRenderer {
  render(request: TemplateRequest): Promise<string>;
}

/** A file for the agent to write. */
export interface RenderedConfig {
  readonly path: string;
  readonly content: Buffer;
  /** `sha256:<hex>` of the content. */
  readonly checksum: string;
}

/** The columns of `rollouts` that rendering reads. */
export interface RenderedRollout {
  readonly config_changes: unknown;
  readonly chain_profile_id: string;
  readonly binary_name: string;
  readonly target_version: string;
}

/** The columns of `nodes` that rendering reads. */
export interface RenderedNode {
  readonly id: string;
  readonly name: string;
  readonly node_type: string;
  readonly variables: unknown;
}

/**
 * Renders every config file that a rollout changes for one node (spec "Config Rendering Pipeline"). Variables, in
 * increasing precedence: built-in node and rollout values, chain variables, node variables, manifest overrides.
 * @throws TemplateError with the template, line and column; a missing variable is an error
 */
export async function renderConfigs(
  renderer: TemplateRenderer,
  rollout: RenderedRollout,
  node: RenderedNode,
): Promise<RenderedConfig[]> {
  return Promise.all(
    parseConfigChanges(rollout.config_changes).map(async (change) => {
      const vars = templateVars(change, rollout, node);
      const text = await renderer.render({ name: change.template, text: change.text, vars });
      const content = Buffer.from(text, 'utf8');
      const checksum = `sha256:${createHash('sha256').update(content).digest('hex')}`;
      return { path: change.path, content, checksum };
    }),
  );
}

/** The variables of one template. All values are strings. */
export function templateVars(
  change: Pick<StoredConfigChange, 'variables' | 'overrides'>,
  rollout: RenderedRollout,
  node: RenderedNode,
): Record<string, string> {
  return {
    node_id: node.id,
    node_name: node.name,
    node_type: node.node_type,
    chain_profile_id: rollout.chain_profile_id,
    binary_name: rollout.binary_name,
    target_version: rollout.target_version,
    ...change.variables,
    ...(node.variables as Record<string, string>),
    ...change.overrides,
  };
}

/** Renders a rollout's config changes for many nodes. */
export type RenderForNodes = (
  db: Db,
  rollout: RenderedRollout,
  nodeIds: readonly string[],
) => Promise<Map<string, readonly RenderedConfig[]>>;

/** Renders by node id; without config changes nothing is read or rendered, and every list is empty. */
export function renderForNodes(renderer: TemplateRenderer): RenderForNodes {
  return async (db, rollout, nodeIds) => {
    if (parseConfigChanges(rollout.config_changes).length === 0) return new Map(nodeIds.map((id) => [id, []]));
    const nodes = await db
      .selectFrom('nodes')
      .select(['id', 'name', 'node_type', 'variables'])
      .where('id', '=', sql<string>`any(${[...nodeIds]}::uuid[])`)
      .execute();
    const rendered = await Promise.all(
      nodes.map(async (node) => [node.id, await renderConfigs(renderer, rollout, node)] as const),
    );
    return new Map(rendered);
  };
}
