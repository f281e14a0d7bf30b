import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { NodeLogs, NodeMetrics } from '@hoodcloud/contracts/http/node-monitoring';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { MAX_LOG_LINES } from '@hoodcloud/domain/node/log-limits';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import type { Command } from 'commander';
import { ApiError, nullIfMissing } from '../api/problem.ts';
import { resolveNodeId } from '../api/resolve-id.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { duration, wholeNumber } from '../command/option-values.ts';
import { commandWithNode } from '../command/subcommands.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { renderTable } from '../output/table.ts';

const DEFAULT_MINUTES = 60;
const LINES_IN_SHOW = 10;
const CHART_WIDTH = 40;
const BARS = '▁▂▃▄▅▆▇█';

interface LogFlags {
  readonly component?: string;
  readonly lines?: number;
}

/** `hoodctl node logs` and `hoodctl node metrics` */
export function addMonitoringCommands(node: Command, act: Act): void {
  commandWithNode(node, 'logs', "show the last lines of a node's log, read by its agent; needs the operate scope")
    .option('--component <name>', 'only this component')
    .option('-n, --lines <count>', `how many lines, 50 by default and at most ${MAX_LOG_LINES}`, wholeNumber)
    .action(act<LogFlags>(logs));
  commandWithNode(node, 'metrics', "chart a node's height, lag, peers and memory")
    .option('--since <duration>', 'how far to look back, 1h by default', duration)
    .action(act<{ since?: number }>(metrics));
}

async function logs(io: CommandIo, [given = '']: readonly string[], flags: LogFlags): Promise<ExitCode> {
  const query = { binary_name: flags.component, lines: flags.lines };
  const answer = await io.api.get<NodeLogs>(PATHS.nodeLogs(await resolveNodeId(io.api, given)), query);
  const { items } = answer;
  io.answerVerbatim(answer, () =>
    items.map(({ binary_name, lines }) => linesText(items.length > 1 ? `${binary_name} │ ` : '', lines)).join(''),
  );
  for (const log of items) if (log.lines.length === 0) io.remark(noLinesText(log));
  if (items.length === 0) io.remark('The agent has not reported any components yet.');
  return items.length > 0 && items.every(({ unavailable }) => unavailable === null) ? EXIT.done : EXIT.failed;
}

async function metrics(io: CommandIo, [given = '']: readonly string[], { since }: { since?: number }): Promise<void> {
  const minutes = since === undefined ? DEFAULT_MINUTES : Math.ceil(since / 60_000);
  const answer = await io.api.get<NodeMetrics>(PATHS.nodeMetrics(await resolveNodeId(io.api, given)), { minutes });
  io.answer(answer, () => renderCharts(answer, minutes) || 'No readings are stored for this time.\n');
}

/** The end of `hoodctl node show`. The log comes last, because it waits for the host. */
export async function printChartsAndLogs(io: CommandIo, { id, components }: NodeView): Promise<void> {
  if (components.length === 0) return;
  const history = await io.api.get<NodeMetrics>(PATHS.nodeMetrics(id)).catch(nullIfMissing);
  if (!history?.times) return;
  const charts = renderCharts(history, DEFAULT_MINUTES);
  if (charts !== '') io.print(`\n${charts}`);
  try {
    for (const log of (await io.api.get<NodeLogs>(PATHS.nodeLogs(id), { lines: LINES_IN_SHOW })).items) {
      const head = log.lines.length > 0 ? oneLine(`Last log lines of ${log.binary_name}:`) : noLinesText(log);
      io.context.out.write(`\n${head}\n${linesText('│ ', log.lines)}`);
    }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    io.remark(`The log is not shown. ${error.message}`);
  }
}

function linesText(prefix: string, lines: readonly string[]): string {
  return lines.map((line) => `${oneLine(prefix + line)}\n`).join('');
}

function noLinesText({ binary_name, unavailable }: NodeLogs['items'][number]): string {
  return oneLine(`Log of ${binary_name}: ${unavailable?.message ?? 'The agent found no lines.'}`);
}

function renderCharts({ height, lag_blocks, components }: NodeMetrics, minutes: number): string {
  const rows = [
    chartRow('height', height, String, false),
    chartRow('lag', lag_blocks, String),
    ...components.flatMap(({ binary_name, peers, memory_bytes }) => {
      const of = components.length > 1 ? `${binary_name} ` : '';
      return [chartRow(`${of}peers`, peers, String), chartRow(`${of}memory`, memory_bytes, bytesText)];
    }),
  ].filter((row) => row !== null);
  return rows.length === 0
    ? ''
    : renderTable(['metric', `last ${renderDuration(minutes * 60_000)}`, 'min', 'max'], rows);
}

/** Each bar is the mean of its readings, and a time without any stays blank. Null if there is none at all. */
function chartRow(
  name: string,
  values: readonly (number | null)[],
  text: (value: number) => string,
  fromZero = true,
): string[] | null {
  const known = values.filter((value) => value !== null);
  if (known.length === 0) return null;
  const [min, max] = [Math.min(...known), Math.max(...known)];
  const floor = fromZero ? Math.min(0, min) : min;
  const each = Math.ceil(values.length / CHART_WIDTH);
  const bars = Array.from({ length: Math.ceil(values.length / each) }, (_, index) => {
    const part = values.slice(index * each, (index + 1) * each).filter((value) => value !== null);
    if (part.length === 0) return ' ';
    const mean = part.reduce((sum, value) => sum + value) / part.length;
    return BARS[Math.round(((mean - floor) / (max - floor || 1)) * (BARS.length - 1))];
  });
  return [name, bars.join(''), text(min), text(max)];
}
