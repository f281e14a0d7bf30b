import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutGroupDetail } from '@hoodcloud/contracts/http/rollout-groups';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { idToChange } from '../command/id-to-change.ts';
import { wholeNumber } from '../command/option-values.ts';
import { type ActionFlags, actionCommand } from '../command/subcommands.ts';
import type { ExitCode } from '../core/exit-code.ts';
import { addRollbackOptions, type RollbackFlags, reviewRollback } from '../rollouts/review-rollback.ts';
import { renderGroup } from './group-text.ts';
import { watchGroup } from './watch-group.ts';

interface ControlFlags extends ActionFlags, RollbackFlags {
  readonly component?: number;
}

/** The actions on a group, in the order of the help text. */
const CONTROLS = {
  stage: 'download and verify every component on the nodes of a group created with --stage, without starting it',
  start: 'start a pending group',
  pause: 'stop starting nodes except retries; upgrades in progress finish',
  resume: 'continue; earlier failures no longer count',
  skip: 'skip a component, unless the group goes host by host',
  cancel: 'stop permanently; upgrades in progress finish unless their agent is offline',
  rollback: 'roll back the upgraded nodes, last component first or host by host; --dry-run shows the plan',
} as const;

/** Adds one command per action. */
export function addGroupControlCommands(group: Command, act: Act): void {
  for (const [name, what] of Object.entries(CONTROLS)) {
    const command = actionCommand(group, name, what);
    if (name === 'rollback') addRollbackOptions(command);
    if (name === 'skip') {
      command.option('--component <n>', 'zero-based index of the component (default: the current one)', wholeNumber);
    }
    command.action(
      act<ControlFlags>(async (io, [given = ''], flags) =>
        orderOf(io, name, await idToChange(io, 'group', given, name), flags),
      ),
    );
  }
}

/** Starts a group that was just created. */
export function startGroup(io: CommandIo, id: string, watch: boolean): Promise<ExitCode | undefined> {
  return orderOf(io, 'start', id, { watch });
}

async function orderOf(io: CommandIo, control: string, id: string, flags: ControlFlags): Promise<ExitCode | undefined> {
  const { reason, dryRun, watch, component } = flags;
  const terms = control === 'rollback' ? await reviewRollback(io, PATHS.groupRollbackPlan(id), flags) : {};
  const body = { ...terms, ...(reason && { reason }), ...(component !== undefined && { component_index: component }) };
  const group = await io.api.post<RolloutGroupDetail>(PATHS.groupControl(id, control), body, { dry_run: dryRun });
  if (dryRun) {
    io.remark(`${control} is allowed now; nothing was changed.`);
    return undefined;
  }
  if (watch) return watchGroup(io, id, undefined, control === 'rollback' ? 'rollback' : group.direction);
  io.answer(group, (answer) => renderGroup(answer, io.context.now()));
  io.remark(`Requested. Next: hoodctl group status ${id} --watch`);
  return undefined;
}
