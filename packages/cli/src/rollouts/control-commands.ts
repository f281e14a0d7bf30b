import { setTimeout as sleep } from 'node:timers/promises';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { EventPage } from '@hoodcloud/contracts/http/events';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { asksForApproval } from '@hoodcloud/domain/reasons/approval-reasons';
import type { ReasonCode } from '@hoodcloud/domain/reasons/reasons';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { Command } from 'commander';
import { resolveRolloutNodeId } from '../api/resolve-id.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { idToChange } from '../command/id-to-change.ts';
import { type ActionFlags, actionCommand } from '../command/subcommands.ts';
import type { ExitCode } from '../core/exit-code.ts';
import { watchRollout } from '../watch/watch-rollout.ts';
import { addRollbackOptions, type RollbackFlags, reviewRollback, rollbackTerms } from './review-rollback.ts';
import { renderRollout } from './rollout-text.ts';

const POLL_MS = 200;
const MAX_POLLS = 25;

type ControlFlags = ActionFlags & RollbackFlags;

interface ControlCommand {
  /** Also the last part of the endpoint's path. */
  readonly name: string;
  readonly what: string;
  readonly forNode?: true;
  /** Whether the rollout has processed the request. Absent if the request has no visible effect to wait for. */
  readonly taken?: (rollout: RolloutDetail) => boolean;
}

/** Whether the rollout currently has this waiting reason. */
const says = ({ waiting }: RolloutDetail, code: ReasonCode): boolean =>
  waiting?.reasons.some((reason) => reason.code === code) ?? false;

/** The actions on a rollout, in the order of the help text. */
const CONTROLS: readonly ControlCommand[] = [
  {
    name: 'pause',
    what: 'stop starting nodes except retries, and disarm a fork on reachable hosts; upgrades in progress finish',
    taken: (rollout) => rollout.status !== 'running' || says(rollout, 'pausing'),
  },
  {
    name: 'resume',
    what: 'continue; earlier failures no longer count',
    taken: ({ status }) => status !== 'paused',
  },
  {
    name: 'approve',
    what: 'approve the canaries of a breaking migration, or the start as the second approver',
    taken: ({ waiting }) => !(waiting?.reasons ?? []).some(({ code }) => asksForApproval(code)),
  },
  {
    name: 'cancel',
    what: 'stop permanently; upgrades in progress finish unless their agent is offline',
    taken: (rollout) => isEndedRollout(rollout.status) || says(rollout, 'canceling'),
  },
  {
    name: 'force',
    what: 'accept the stalled health check of a node; without a node, accept all, and ignore the failure limits and a halted chain',
    taken: ({ why }) => !why.some(({ code }) => code === 'health_check_stalled'),
  },
  {
    name: 'rollback',
    what: 'roll back the upgraded nodes to their previous version; --dry-run shows the plan',
    taken: (rollout) => rollout.direction === 'rollback' || says(rollout, 'rollback_draining'),
  },
  { name: 'retry', what: 'retry a node that failed, was rolled back or was skipped', forNode: true },
  {
    name: 'skip',
    what: 'skip a node that has not started, or whose agent is offline',
    forNode: true,
  },
];

/** Adds one command per action. */
export function addControlCommands(rollout: Command, act: Act): void {
  for (const control of CONTROLS) {
    const command = actionCommand(rollout, control.name, control.what);
    if (control.forNode) command.argument('<node>', 'the node, by name or id');
    if (control.name === 'force') command.argument('[node]', 'the only node to accept, by name or id');
    if (control.name === 'rollback' || control.name === 'retry') addRollbackOptions(command);
    command.action(act<ControlFlags>((io, args, flags) => order(io, control, args, flags)));
  }
}

async function order(
  io: CommandIo,
  control: ControlCommand,
  [given = '', node]: readonly string[],
  flags: ControlFlags,
): Promise<ExitCode | undefined> {
  const { reason, dryRun, watch } = flags;
  const id = await idToChange(io, 'rollout', given, control.name);
  const path =
    node !== undefined
      ? PATHS.rolloutNodeControl(id, await resolveRolloutNodeId(io.api, id, node), control.name)
      : PATHS.rolloutControl(id, control.name);
  const terms =
    control.name === 'rollback' ? await reviewRollback(io, PATHS.rollbackPlan(id), flags) : rollbackTerms(flags);
  // A person wants to see what follows from the request. Programs get the whole history.
  const before =
    watch && io.format === 'table'
      ? await io.api.get<EventPage>(PATHS.rolloutEvents(id), { newest: true, limit: 1 })
      : null;
  await io.api.post(path, { ...terms, ...(reason && { reason }) }, { dry_run: dryRun });
  if (dryRun) {
    io.remark(`${control.name} is allowed now; nothing was changed.`);
    return undefined;
  }
  const rollout = await untilTaken(io, id, control);
  const wanted = control.name === 'rollback' ? 'rollback' : rollout.direction;
  if (watch) return watchRollout(io, id, { since: before?.items.at(-1), wanted });
  io.answer(rollout, (answer) => renderRollout(answer, io.context.now()));
  if (!isEndedRollout(rollout.status)) io.remark(`Requested. Next: hoodctl rollout status ${id} --watch`);
  return undefined;
}

/**
 * The rollout processes a request asynchronously, so this polls until the effect is visible. It gives up silently after
 * a few seconds, since upgrades in progress may have to finish first.
 */
async function untilTaken(io: CommandIo, id: string, { taken = () => true }: ControlCommand): Promise<RolloutDetail> {
  for (let look = 0; ; look += 1) {
    const rollout = await io.api.get<RolloutDetail>(PATHS.rollout(id));
    if (taken(rollout) || look === MAX_POLLS) return rollout;
    await sleep(POLL_MS, undefined, { signal: io.context.interrupted });
  }
}
