import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { unknownSigningClause } from '@hoodcloud/contracts/http/plan-text';
import type {
  RolloutGroupDetail,
  RolloutGroupPlanView,
  RolloutGroupStatusView,
  RolloutGroupView,
} from '@hoodcloud/contracts/http/rollout-groups';
import type { DowngradeView } from '@hoodcloud/contracts/http/rollout-plan';
import { ROLLOUT_GROUP_STATUSES } from '@hoodcloud/domain/state/rollout-group-status';
import { type Command, Option } from 'commander';
import { allPages } from '../api/api-client.ts';
import { resolveGroupId } from '../api/resolve-id.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { helpText } from '../command/help.ts';
import { duration } from '../command/option-values.ts';
import { canAsk, confirm } from '../command/questions.ts';
import { commandWithId } from '../command/subcommands.ts';
import { CliError } from '../core/cli-error.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { planExitCode } from '../rollouts/plan-text.ts';
import { confirmDowngrades } from '../rollouts/start-rollout.ts';
import { type EventsFlags, printEvents } from '../watch/print-events.ts';
import { addGroupControlCommands, startGroup } from './group-control-commands.ts';
import { closingText } from './group-nodes.ts';
import { type GroupFlags, groupRequest, withGroupOptions } from './group-request.ts';
import { renderGroup, renderGroupPlan, renderGroupStatus, renderGroups } from './group-text.ts';
import { groupExitCode, watchGroup } from './watch-group.ts';

const AFTER = `
A group upgrades several binaries on the same hosts in sequence. The next component starts when the nodes that the
previous one upgraded are healthy. With --host-by-host, all components of a host change together instead.
ID is a group's id, "latest", or an id prefix of one of the newest 100.

  $ hoodctl group plan   -f group.yaml
  $ hoodctl group create -f group.yaml --start --watch
To download every component days ahead, and upgrade later:
  $ hoodctl group create -f group.yaml --stage --deadline 2026-12-05T21:00:00Z
  $ hoodctl group stage latest --watch
  $ hoodctl group start latest --watch
When a component fails:
  partial_ok     the group stops; upgraded nodes keep the new version
  rollback_all   the upgraded nodes are rolled back, last component first or host by host
  manual         the group pauses until you cancel it, roll it back, resume it or skip the component`;

const CREATE_AFTER = `
  $ hoodctl group create --chain ethereum-hoodi --component geth=v1.17.1 lighthouse=v8.0.1 \\
      --host-by-host --policy manual --start --watch
A version without a stored manifest is found and stored as by "hoodctl upgrade". For a build of your own, first run
"hoodctl upgrade" with --file and --store-only.

group.yaml:
  chain_profile_id: holesky
  node_type: full
  failure_policy: manual
  strategy: rolling
  batch_size: 2
  desired_versions: { geth: v1.14.0, lighthouse: v5.2.0 }
  component_order:
    - { binary_name: geth, upgrade_id: v1.14.0-fork }
    - { binary_name: lighthouse, upgrade_id: v5.2.0-fork, batch_size: 1 }`;

interface CreateFlags extends GroupFlags {
  readonly start?: boolean;
  readonly watch?: boolean;
  readonly yes?: boolean;
}

/** `hoodctl group …` */
export function addGroupCommands(program: Command, act: Act): void {
  const group = program
    .command('group')
    .description('upgrade several binaries on the same hosts in sequence')
    .addHelpText('after', helpText(AFTER));
  withGroupOptions(group.command('plan'))
    .description('show what a group would do, without creating it')
    .addHelpText(
      'after',
      '\nExits 4 when nodes would be changed, 0 when none needs it, 1 when none can be or a rule is broken.',
    )
    .action(act<GroupFlags>(plan));
  withGroupOptions(group.command('create'))
    .description('create a group')
    .option('--start', 'start it; at a terminal, show the plan and ask first')
    .option('--watch', 'with --start: watch the progress')
    .addHelpText('after', helpText(CREATE_AFTER, '\n  $ hoodctl group create -f group.yaml --start --watch'))
    .option('-y, --yes', 'do not ask before a start or a downgrade')
    .action(act<CreateFlags>(create));
  group
    .command('list')
    .description('list groups, newest first')
    .option('--chain <id>', 'only this chain')
    .addOption(new Option('--status <status>', 'only this status').choices(ROLLOUT_GROUP_STATUSES))
    .action(act<{ chain?: string; status?: string }>(list));
  commandWithId(group, 'show', 'show a group and its available actions').action(act(show));
  commandWithId(group, 'status', 'show the progress of each component')
    .option('--watch', 'watch the progress')
    .option('--timeout <duration>', 'with --watch: give up after this time, e.g. 30m', duration)
    .addHelpText(
      'after',
      '\nExits 0 when the nodes run the release of every component, 1 when the group has ended otherwise,\n' +
        '3 when operator action is needed, 5 when --timeout expires. Without --watch, a group in progress exits 0.',
    )
    .action(act<{ watch?: boolean; timeout?: number }>(status));
  commandWithId(group, 'events', 'show the events of the group and its components, oldest first')
    .option('--follow', 'keep printing new events')
    .action(act<EventsFlags>(events));
  addGroupControlCommands(group, act);
}

async function plan(io: CommandIo, _: readonly string[], flags: GroupFlags): Promise<ExitCode> {
  const answer = await io.api.post<RolloutGroupPlanView>(PATHS.groups, await groupRequest(io, flags), {
    dry_run: true,
  });
  io.answer(answer, renderGroupPlan);
  return planExitCode(answer);
}

async function create(io: CommandIo, _: readonly string[], flags: CreateFlags): Promise<ExitCode | undefined> {
  const request = await groupRequest(io, flags);
  const loadPlan = (): Promise<RolloutGroupPlanView> => io.api.post(PATHS.groups, request, { dry_run: true });
  // Scripts have always started a group without being asked.
  if (flags.start && canAsk(io)) await reviewStart(io, await loadPlan(), flags);
  else await confirmDowngrades(io, flags, async () => downgradesOf(await loadPlan()), 'hoodctl group plan --help');
  const created = await io.api.post<RolloutGroupDetail>(PATHS.groups, request);
  if (flags.start) return startGroup(io, created.id, flags.watch === true);
  io.answer(created, (group) => renderGroup(group, io.context.now()));
  io.remark(`Created but not started. Next: hoodctl group ${created.stage ? 'stage' : 'start'} ${created.id} --watch`);
  return undefined;
}

function downgradesOf({ components }: RolloutGroupPlanView): DowngradeView[] {
  return components.flatMap((component) => component.plan.downgrades ?? []);
}

/** Shows the plan and asks. @throws CliError unless the answer is yes */
async function reviewStart(io: CommandIo, planned: RolloutGroupPlanView, { yes }: CreateFlags): Promise<void> {
  // Creating the group reports what is invalid.
  if (planned.violations.length > 0) return;
  io.print(renderGroupPlan(planned));
  const downgrade = downgradesOf(planned).length > 0 ? ', with its downgrade' : '';
  const signing = unknownSigningClause(...planned.components.map(({ plan }) => plan));
  if (yes || (await confirm(io, `Start the group${downgrade}${signing}?`))) return;
  throw new CliError('Not started.', { exitCode: planExitCode(planned), next: 'repeat the command with --yes' });
}

async function list(io: CommandIo, _: readonly string[], flags: { chain?: string; status?: string }): Promise<void> {
  const query = { chain_profile_id: flags.chain, status: flags.status };
  const items = await allPages<RolloutGroupView>(io.api, PATHS.groups, query);
  io.answer(items, (answer) => renderGroups(answer, io.context.now()));
  if (items.length === 0) io.remark('No groups found. Next: hoodctl group plan --help');
}

async function show(io: CommandIo, [given = '']: readonly string[]): Promise<void> {
  const group = await io.api.get<RolloutGroupDetail>(PATHS.group(await resolveGroupId(io.api, given)));
  io.answer(group, (answer) => renderGroup(answer, io.context.now()));
}

async function events(io: CommandIo, [given = '']: readonly string[], flags: EventsFlags): Promise<void> {
  await printEvents(io, PATHS.groupEvents(await resolveGroupId(io.api, given)), flags);
}

async function status(
  io: CommandIo,
  [given = '']: readonly string[],
  flags: { watch?: boolean; timeout?: number },
): Promise<ExitCode> {
  const id = await resolveGroupId(io.api, given);
  if (flags.watch) return watchGroup(io, id, flags.timeout);
  const group = await io.api.get<RolloutGroupStatusView>(PATHS.groupStatus(id));
  io.answer(group, renderGroupStatus);
  if (io.format === 'table') io.print(await closingText(io.api, group));
  return groupExitCode(group) ?? EXIT.done;
}
