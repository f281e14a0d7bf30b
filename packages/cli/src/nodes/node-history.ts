import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { FleetSummary, NodeUpgradeView } from '@hoodcloud/contracts/http/nodes';
import { missedText } from '@hoodcloud/contracts/http/signing-text';
import { attemptStatusText } from '@hoodcloud/contracts/http/view-text';
import { renderAge, renderDuration } from '@hoodcloud/domain/time/duration-text';
import { allPages } from '../api/api-client.ts';
import { resolveNodeId } from '../api/resolve-id.ts';
import type { CommandIo } from '../command/command-io.ts';
import { renderTable } from '../output/table.ts';

/** `hoodctl node history NODE` */
export async function nodeHistory(io: CommandIo, [given = '']: readonly string[]): Promise<void> {
  const items = await allPages<NodeUpgradeView>(io.api, PATHS.nodeUpgrades(await resolveNodeId(io.api, given)));
  io.answer(items, (upgrades) => renderUpgrades(upgrades, io.context.now()));
  if (items.length === 0) io.remark('This node has not been part of any rollout.');
}

/** `hoodctl node summary` */
export async function nodeSummary(
  io: CommandIo,
  _: readonly string[],
  { chain }: { readonly chain?: string },
): Promise<void> {
  const summary = await io.api.get<FleetSummary>(PATHS.fleetSummary, { chain_profile_id: chain });
  io.answer(summary, renderSummary);
}

function renderUpgrades(upgrades: readonly NodeUpgradeView[], now: Date): string {
  const rows = upgrades.map((one) => [
    renderAge(one.started_at, now),
    `${one.binary_name} ${one.from_version ?? '?'} → ${one.to_version}`,
    one.direction,
    attemptStatusText({ status: one.status, upgrade_phase: one.phase, status_reason: one.reason }),
    one.attempts,
    one.duration_ms === null ? undefined : renderDuration(one.duration_ms),
    missedText(one.missed),
    one.error_message ?? one.reason?.sentence,
    one.rollout_id,
  ]);
  return renderTable(
    ['started', 'upgrade', 'direction', 'status', 'attempts', 'duration', 'missed', 'reason', 'rollout'],
    rows,
  );
}

function renderSummary({ chains, states, zones, versions }: FleetSummary): string {
  return [
    renderTable(
      ['chain', 'nodes', 'online'],
      chains.map((one) => [one.chain_profile_id, one.nodes, one.online]),
    ),
    renderTable(
      ['state', 'nodes'],
      states.map(({ state, nodes }) => [state, nodes]),
    ),
    renderTable(
      ['zone', 'nodes', 'online'],
      zones.map(({ zone, nodes, online }) => [zone, nodes, online]),
    ),
    renderTable(
      ['chain', 'binary', 'version', 'nodes'],
      versions.map((one) => [one.chain_profile_id, one.binary_name, one.version ?? 'unknown', one.nodes]),
    ),
  ].join('\n');
}
