import { artifactFor } from '@hoodcloud/domain/release/target-artifact';
import { sql } from 'kysely';
import type { PreflightCommand } from '../../commands/preflight-store.ts';
import type { Db } from '../../db/database.ts';
import { PLAIN_PAYLOADS } from '../../db/payload-cipher.ts';
import type { PreparedRollout } from '../../rollouts/create/prepare-rollout.ts';
import { targetSpecOf } from '../../rollouts/create/survey-fleet.ts';
import { selectArtifactKind, targetArtifacts } from '../../rollouts/release/target-artifacts.ts';
import { loadCommandSettings, upgradePayload } from '../../rollouts/release/upgrade-command.ts';
import type { TargetSources } from '../../rollouts/targets/evaluate-targets.ts';

/** How many hosts send the lines of their config diffs; the others only name the files. */
export const HOSTS_WITH_DIFFS = 100;

/**
 * The UPGRADE that each node would get, built as a rollout builds it. Nodes that would get the same one share it.
 * @param nodeIds in the order in which the plan lists them
 */
export async function preflightCommands(
  db: Db,
  { chains, payloads = PLAIN_PAYLOADS }: TargetSources,
  { draft, configs }: PreparedRollout,
  { preflightId, nodeIds }: { readonly preflightId: string; readonly nodeIds: readonly string[] },
): Promise<PreflightCommand[]> {
  const { upgrade, request, artifactKind } = draft;
  const rollout = {
    ...upgrade,
    ...targetSpecOf(draft, preflightId),
    upgrade_id: request.upgrade_id ?? null,
    artifact_kind: artifactKind,
    skip_validation: request.skip_validation,
  };
  const settings = await loadCommandSettings(chains, rollout);
  const targets = targetArtifacts(rollout);
  const withLines = new Set(nodeIds.slice(0, HOSTS_WITH_DIFFS));
  const commands = new Map<string, PreflightCommand & { readonly nodeIds: string[] }>();
  for (const { id, ...node } of await loadNodes(db, rollout.binary_name, nodeIds)) {
    const { config_hashes, ...previous } = node;
    const rendered = configs.get(id) ?? [];
    const withDiffs = withLines.has(id);
    const key = JSON.stringify([node, withDiffs, rendered.map(({ checksum }) => checksum)]);
    const command = commands.get(key) ?? {
      nodeIds: [],
      withDiffs,
      payload: payloads.seal(
        upgradePayload({
          ...settings,
          attemptId: `plan.${preflightId}`,
          operation: 'UPGRADE',
          rollout,
          row: {
            ...previous,
            node_id: id,
            attempt_direction: 'upgrade',
            target_artifact: artifactFor(targets, node),
          },
          configs: rendered.map(({ path, content }) => ({ path, content })),
          lastWritten: (config_hashes ?? {}) as Record<string, string>,
          fork: upgrade.fork ?? null,
        }),
      ),
    };
    command.nodeIds.push(id);
    commands.set(key, command);
  }
  return [...commands.values()];
}

function loadNodes(db: Db, binaryName: string, nodeIds: readonly string[]) {
  return db
    .selectFrom('nodes as n')
    .leftJoin('node_config_state as s', (join) =>
      join.onRef('s.node_id', '=', 'n.id').on('s.binary_name', '=', binaryName),
    )
    .select([
      'n.id',
      'n.platform',
      selectArtifactKind(binaryName),
      's.config_hashes',
      's.binary_version as previous_version',
      's.binary_url as previous_binary_url',
      's.binary_checksum as previous_checksum',
      's.artifact_member as previous_artifact_member',
      's.artifact_contents as previous_artifact_contents',
      's.installed_checksum as previous_installed_checksum',
    ])
    .where('n.id', '=', sql<string>`any(${[...nodeIds]}::uuid[])`)
    .execute();
}
