import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { Command } from 'commander';
import { resolveRolloutId } from '../api/resolve-id.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { duration } from '../command/duration-option.ts';
import { helpText } from '../command/help.ts';
import { canAsk } from '../command/questions.ts';
import type { ExitCode } from '../core/exit-code.ts';
import { planExitCode, renderPlan } from './plan-text.ts';
import { type RequestFlags, rolloutRequest, withRequestOptions } from './rollout-request.ts';
import { renderRollout } from './rollout-text.ts';
import { savePlan } from './save-plan.ts';
import { type StartFlags, startAndShow, YES_TO_DOWNGRADE } from './start-rollout.ts';

const PLAN_AFTER = `
Shows which nodes would be upgraded in which order, which are skipped and why, and every rule the request breaks.
Changes nothing. Exits 4 when nodes would be changed, 0 when there is nothing to do, 1 when a rule is broken.
--save stores the plan on the server. "hoodctl plan start" runs exactly that plan, and fails if anything has changed.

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

A new rollout does nothing until it is started: hoodctl rollout start latest --watch`;

/** `plan`, `create`, `start`. */
export function addCreateCommands(rollout: Command, act: Act): void {
  withRequestOptions(rollout.command('plan'))
    .description('show what a rollout would do, without creating it')
    .option('--save', 'save the plan so that it can be started exactly as shown')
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
  rollout
    .command('start')
    .argument('<id>', 'the rollout, or "latest"')
    .description('start a pending rollout')
    .option('--watch', 'watch the progress')
    .option('--reason <text>', 'reason, recorded in the audit log')
    .option('--dry-run', 'check whether the action is allowed, without performing it')
    .option(...YES_TO_DOWNGRADE)
    .action(act<StartFlags>(start));
}

interface PlanFlags extends RequestFlags {
  readonly save?: boolean;
  readonly validFor?: number;
  readonly reason?: string;
}

async function plan(io: CommandIo, _: readonly string[], flags: PlanFlags): Promise<ExitCode> {
  const api = await io.api();
  if (flags.save) return savePlan(io, { request: await rolloutRequest(api, flags), ...flags });
  const answer = await api.post<RolloutPlanView>(PATHS.rolloutPlan, await rolloutRequest(api, flags));
  io.answer(answer, renderPlan);
  return planExitCode(answer);
}

async function create(
  io: CommandIo,
  _: readonly string[],
  flags: RequestFlags & StartFlags & { start?: boolean },
): Promise<ExitCode | undefined> {
  const api = await io.api();
  const created = await api.post<RolloutDetail>(PATHS.rollouts, await rolloutRequest(api, flags));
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
  return startAndShow(io, await resolveRolloutId(await io.api(), given), flags);
}
