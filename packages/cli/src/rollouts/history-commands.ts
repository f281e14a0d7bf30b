import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { NodeTimeline, RolloutMetrics } from '@hoodcloud/contracts/http/rollout-history';
import { attemptSpans, downtimeText, phasesText } from '@hoodcloud/contracts/http/timeline-text';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { type Command, Option } from 'commander';
import { allPages } from '../api/api-client.ts';
import { resolveRolloutId } from '../api/resolve-id.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { commandWithId } from '../command/subcommands.ts';
import { renderTable } from '../output/table.ts';

/** `timeline` and `metrics`. */
export function addHistoryCommands(rollout: Command, act: Act): void {
  commandWithId(
    rollout,
    'timeline',
    "show how long each phase of each node's upgrade took, and the time from stop to process start",
  )
    .addOption(new Option('--order <order>', 'which nodes come first').choices(['first', 'latest', 'downtime']))
    .action(act<{ order?: string }>(timeline));
  commandWithId(
    rollout,
    'metrics',
    'compare block rate, peers and memory before and after the upgrade, and with other nodes',
  ).action(act(metrics));
}

async function timeline(io: CommandIo, [given = '']: readonly string[], { order }: { order?: string }): Promise<void> {
  const path = PATHS.rolloutTimeline(await resolveRolloutId(io.api, given));
  const items = await allPages<NodeTimeline>(io.api, path, { order });
  const rowOf = (node: NodeTimeline) => [
    node.node_name,
    node.status,
    node.downtime_ms === null ? null : downtimeText(node.downtime_ms),
    phasesText(attemptSpans(node, io.context.now().getTime())),
  ];
  io.answer(items, (nodes) => renderTable(['node', 'status', 'stop to start', 'phases'], nodes.map(rowOf)));
  if (items.length === 0) io.remark('No node has started yet.');
}

async function metrics(io: CommandIo, [given = '']: readonly string[]): Promise<void> {
  const answer = await io.api.get<RolloutMetrics>(PATHS.rolloutMetrics(await resolveRolloutId(io.api, given)));
  const heads = ['group', 'nodes', 'sampled', 'blocks/min before', 'after', 'peers before', 'after'];
  io.answer(answer, ({ series, memory = [] }) => renderTable(heads, series.map(metricsRow)) + memoryTable(memory));
}

function metricsRow(one: RolloutMetrics['series'][number]): unknown[] {
  const figures = [one.blocks_per_minute, one.median_peers].flatMap(({ before, after }) => [before, after]);
  const rounded = figures.map((value) => (value === null ? null : Number(value.toFixed(1))));
  return [one.group.replace('_', ' '), one.nodes, one.sampled_nodes, ...rounded];
}

function memoryTable(memory: NonNullable<RolloutMetrics['memory']>): string {
  if (memory.length === 0) return '';
  const rows = memory.map((one) => [
    one.node_type,
    one.group,
    one.nodes,
    one.sampled_nodes,
    one.before_bytes && bytesText(one.before_bytes),
    bytesText(one.now_bytes),
  ]);
  return `\n${renderTable(['type', 'group', 'nodes', 'sampled', 'memory before', 'now'], rows)}`;
}
