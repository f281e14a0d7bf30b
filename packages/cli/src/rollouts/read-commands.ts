import type { Page } from '@hoodcloud/contracts/common/fields';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type {
  RolloutBatchesView,
  RolloutNodeLogs,
  RolloutNodeView,
} from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail, RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import { ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { type Command, Option } from 'commander';
import { allPages } from '../api/api-client.ts';
import { nullIfMissing } from '../api/problem.ts';
import { resolveRolloutId, resolveRolloutNodeId } from '../api/resolve-id.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { duration } from '../command/option-values.ts';
import { commandWithId } from '../command/subcommands.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { validatorsOfRollout } from '../signing/signing-command.ts';
import { renderValidators } from '../signing/signing-grid.ts';
import { type EventsFlags, printEvents } from '../watch/print-events.ts';
import { outcomeOf } from '../watch/rollout-outcome.ts';
import { watchRollout } from '../watch/watch-rollout.ts';
import { addHistoryCommands } from './history-commands.ts';
import { renderRollout, renderRolloutBatches, renderRolloutNodes, renderRollouts } from './rollout-text.ts';

const VALIDATORS_SHOWN = 10;
const WAITS_SHOWN = 10;

const STATUS_AFTER = `
--watch runs until the rollout finishes or needs operator action. Ctrl-C stops watching; the rollout continues.
Exits 0 when the nodes run the release, 1 when the rollout has ended otherwise (also by a rollback), 3 when it needs
an operator, 5 when --timeout expires first. Without --watch, a rollout in progress also exits 0.

  $ hoodctl rollout status latest --watch
  $ hoodctl rollout status latest --watch --timeout 30m`;

/** `status`, `nodes`, `batches`, `timeline`, `metrics`, `logs`, `events`, `list`. */
export function addReadCommands(rollout: Command, act: Act): void {
  commandWithId(rollout, 'status', 'show a rollout and why it is waiting')
    .option('--watch', 'watch the progress')
    .option('--timeout <duration>', 'with --watch: give up after this time, e.g. 30m', duration)
    .addHelpText('after', STATUS_AFTER)
    .action(act<{ watch?: boolean; timeout?: number }>(status));
  commandWithId(rollout, 'nodes', 'show the nodes of a rollout with their status, phase and reason').action(act(nodes));
  commandWithId(rollout, 'batches', 'show the progress of each batch; similar batches share a line').action(
    act(batches),
  );
  addHistoryCommands(rollout, act);
  commandWithId(rollout, 'logs', 'show the last log lines of the version that failed on a node')
    .argument('<node>', 'the node, by name or id')
    .action(act(logs));
  commandWithId(rollout, 'events', 'show the history of a rollout')
    .option('--follow', 'keep printing new events')
    .action(act<EventsFlags>(events));
  rollout
    .command('list')
    .description('list rollouts, newest first')
    .option('--chain <id>', 'only this chain')
    .addOption(new Option('--status <status>', 'only this status').choices(ROLLOUT_STATUSES))
    .action(act<{ chain?: string; status?: string }>(list));
}

async function status(
  io: CommandIo,
  [given = '']: readonly string[],
  flags: { watch?: boolean; timeout?: number },
): Promise<ExitCode> {
  const id = await resolveRolloutId(io.api, given);
  if (flags.watch) return watchRollout(io, id, { timeoutMs: flags.timeout });
  const [validators, waits, rollout] = await Promise.all([
    io.format === 'table' ? validatorsOfRollout(io.api, id, VALIDATORS_SHOWN) : null,
    io.format === 'table' ? waitsOf(io, id) : [],
    io.api.get<RolloutDetail>(PATHS.rollout(id)),
  ]);
  io.answer(rollout, (answer) => renderRollout(answer, io.context.now()));
  for (const wait of waits) io.print(`${oneLine(wait)}\n`);
  if (validators) io.print(`\n${renderValidators(validators, rollout.fork?.phase === 'halted')}`);
  return outcomeOf(rollout)?.exitCode ?? EXIT.done;
}

/** An agent may wait for something that only an operator can change, such as a commit or a disruption budget. */
async function waitsOf({ api }: CommandIo, id: string): Promise<string[]> {
  const query = { status: 'in_progress', limit: WAITS_SHOWN };
  const page = await api.get<Page<RolloutNodeView>>(PATHS.rolloutNodes(id), query).catch(nullIfMissing);
  return (page?.items ?? []).flatMap(({ node_name, command }) =>
    command?.note?.startsWith('waiting') ? `${node_name} is ${command.note}` : [],
  );
}

async function nodes(io: CommandIo, [given = '']: readonly string[]): Promise<void> {
  const id = await resolveRolloutId(io.api, given);
  const rollout = await io.api.get<RolloutDetail>(PATHS.rollout(id));
  const items = await allPages<RolloutNodeView>(io.api, PATHS.rolloutNodes(id));
  io.answer(items, (answer) => renderRolloutNodes(rollout, answer, io.context.now()));
}

async function batches(io: CommandIo, [given = '']: readonly string[]): Promise<void> {
  const id = await resolveRolloutId(io.api, given);
  const rollout = await io.api.get<RolloutDetail>(PATHS.rollout(id));
  const answer = await io.api.get<RolloutBatchesView>(PATHS.rolloutBatches(id));
  io.answer(answer, (of) => renderRolloutBatches(rollout, of));
  if (answer.items.length === 0) io.remark('The nodes are chosen when the rollout starts.');
}

async function logs(io: CommandIo, [given = '', node = '']: readonly string[]): Promise<void> {
  const id = await resolveRolloutId(io.api, given);
  const nodeId = await resolveRolloutNodeId(io.api, id, node);
  const answer = await io.api.get<RolloutNodeLogs>(PATHS.rolloutNodeLogs(id, nodeId));
  io.answerVerbatim(answer, ({ lines }) => lines.map((line) => `${oneLine(line)}\n`).join(''));
  if (answer.lines.length === 0)
    io.remark(`This rollout has no log of ${answer.node_name}. It stores one when it records a failure.`);
}

async function events(io: CommandIo, [given = '']: readonly string[], flags: EventsFlags): Promise<void> {
  await printEvents(io, PATHS.rolloutEvents(await resolveRolloutId(io.api, given)), flags);
}

async function list(io: CommandIo, _: readonly string[], flags: { chain?: string; status?: string }): Promise<void> {
  const query = { chain_profile_id: flags.chain, status: flags.status };
  const items = await allPages<RolloutView>(io.api, PATHS.rollouts, query);
  io.answer(items, (answer) => renderRollouts(answer, io.context.now()));
  if (items.length === 0) io.remark('No rollouts found. Next: hoodctl rollout plan --help');
}
