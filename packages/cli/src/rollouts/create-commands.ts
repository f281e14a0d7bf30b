import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { SavedPlanDetail } from '@hoodcloud/contracts/http/rollout-plans';
import type { CreateRolloutInput } from '@hoodcloud/contracts/http/rollout-requests';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { helpText } from '../command/help.ts';
import { idToChange } from '../command/id-to-change.ts';
import { duration } from '../command/option-values.ts';
import { canAsk } from '../command/questions.ts';
import { actionCommand } from '../command/subcommands.ts';
import type { ExitCode } from '../core/exit-code.ts';
import { planExitCode, renderPlan } from './plan-text.ts';
import { type RequestFlags, rolloutRequest, withRequestOptions } from './rollout-request.ts';
import { renderRollout } from './rollout-text.ts';
import { renderSavedPlan } from './saved-plan-text.ts';
import { type StartFlags, startAndShow, YES_TO_DOWNGRADE } from './start-rollout.ts';

export interface SaveFlags {
  readonly request: CreateRolloutInput;
  /** Milliseconds. */
  readonly validFor?: number;
  readonly reason?: string;
}

const PLAN_AFTER = `
Shows which nodes would be upgraded in which order, which are skipped and why, and the rules the request breaks.
Changes no node. Exits 4 when nodes would be changed, 0 when none needs it, 1 when none can be or a rule is broken.
--save stores the plan on the server. "hoodctl plan start" runs it, and fails if its manifest or nodes have changed.

  $ hoodctl rollout plan --chain celestia-mocha --type full --upgrade v1.5.0-hotfix --strategy canary`;

const CREATE_AFTER = `
  $ hoodctl rollout create --chain celestia-mocha --type full --upgrade v1.5.0-hotfix --strategy canary --batch-size 5
  $ hoodctl rollout create -f rollout.yaml --start --watch

rollout.yaml:
  chain_profile_id: celestia-mocha
  node_type: full
  upgrade_id: v1.5.0-hotfix
  strategy: rolling
  batch_size: 5
  failure_threshold: 0.1

A new rollout changes no node until it is started: hoodctl rollout start latest --watch`;

/** `plan`, `create`, `start`. */
export function addCreateCommands(rollout: Command, act: Act): void {
  withRequestOptions(rollout.command('plan'))
    .description('show what a rollout would do, without creating it')
    .option('--save', 'save the plan so that it can be started later')
    .option('--valid-for <duration>', 'with --save: when the plan expires, e.g. 2h (default: 24h)', duration)
    .option('--reason <text>', 'with --save: the purpose of the plan')
    .addHelpText('after', PLAN_AFTER)
    .action(act<PlanFlags>(plan));
  withRequestOptions(rollout.command('create'))
    .description('create a rollout')
    .option('--start', 'start it immediately')
    .option('--watch', 'with --start: watch the progress')
    .option(...YES_TO_DOWNGRADE)
    .addHelpText('after', helpText(CREATE_AFTER, '\n  $ hoodctl rollout create -f rollout.yaml --start --watch'))
    .action(act<RequestFlags & StartFlags & { start?: boolean }>(create));
  actionCommand(rollout, 'start', 'start a pending rollout')
    .option(...YES_TO_DOWNGRADE)
    .action(act<StartFlags>(start));
}

interface PlanFlags extends RequestFlags {
  readonly save?: boolean;
  readonly validFor?: number;
  readonly reason?: string;
}

async function plan(io: CommandIo, _: readonly string[], flags: PlanFlags): Promise<ExitCode> {
  if (flags.save) return savePlan(io, { request: await rolloutRequest(io.api, flags), ...flags });
  const answer = await io.api.post<RolloutPlanView>(PATHS.rolloutPlan, await rolloutRequest(io.api, flags));
  io.answer(answer, renderPlan);
  return planExitCode(answer);
}

async function create(
  io: CommandIo,
  _: readonly string[],
  flags: RequestFlags & StartFlags & { start?: boolean },
): Promise<ExitCode | undefined> {
  const created = await io.api.post<RolloutDetail>(PATHS.rollouts, await rolloutRequest(io.api, flags));
  const willAsk = flags.start && !flags.yes && canAsk(io);
  if (!willAsk) for (const { message } of created.downgrades ?? []) io.remark(message);
  if (!flags.start) {
    io.answer(created, (rollout) => renderRollout(rollout, io.context.now()));
    io.remark(`Created but not started. Next: hoodctl rollout start ${created.id} --watch`);
    return undefined;
  }
  return startAndShow(io, created.id, flags);
}

async function start(io: CommandIo, [given = '']: readonly string[], flags: StartFlags): Promise<ExitCode | undefined> {
  return startAndShow(io, await idToChange(io, 'rollout', given, 'start'), flags);
}

/** Saves a plan and shows it; exits as `rollout plan` does. */
async function savePlan(io: CommandIo, { request, validFor, reason }: SaveFlags): Promise<ExitCode> {
  const saved = await io.api.post<SavedPlanDetail>(PATHS.savedPlans, {
    request,
    ...(validFor !== undefined && { valid_for_ms: validFor }),
    ...(reason !== undefined && { reason }),
  });
  io.answer(saved, renderSavedPlan);
  io.remark(`Saved but not started. Next: hoodctl plan start ${saved.id} --watch`);
  return planExitCode(saved.plan);
}
