import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { DowngradeView } from '@hoodcloud/contracts/http/rollout-plan';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { CommandIo } from '../command/command-io.ts';
import { canAsk, confirm } from '../command/questions.ts';
import type { ActionFlags } from '../command/subcommands.ts';
import { CliError } from '../core/cli-error.ts';
import type { ExitCode } from '../core/exit-code.ts';
import { watchRollout } from '../watch/watch-rollout.ts';
import { renderRollout } from './rollout-text.ts';

export interface StartFlags extends ActionFlags {
  readonly yes?: boolean;
}

export const YES_TO_DOWNGRADE = ['-y, --yes', 'do not ask before a downgrade'] as const;

/**
 * Asks a person at a terminal before a downgrade. A script is not asked, and causes no request.
 * @throws CliError unless the answer is yes
 */
export async function confirmDowngrades(
  io: CommandIo,
  { yes, dryRun }: StartFlags,
  load: () => Promise<readonly DowngradeView[] | undefined>,
  next: string,
): Promise<void> {
  if (yes || dryRun || !canAsk(io)) return;
  const messages = ((await load()) ?? []).map(({ message }) => message);
  if (messages.length === 0 || (await confirm(io, `${messages.join('\n')}\nDowngrade?`))) return;
  throw new CliError('Not started.', { next });
}

/** Starts a pending rollout, and watches it if `--watch` is set. */
export async function startAndShow(io: CommandIo, id: string, flags: StartFlags): Promise<ExitCode | undefined> {
  await confirmDowngrades(
    io,
    flags,
    async () => (await io.api.get<RolloutDetail>(PATHS.rollout(id))).downgrades,
    `hoodctl rollout cancel ${id}`,
  );
  return startAt(io, PATHS.rolloutControl(id, 'start'), flags);
}

/** Posts a start request to an endpoint that returns the rollout. */
export async function startAt(
  io: CommandIo,
  path: string,
  { watch, reason, dryRun }: StartFlags,
): Promise<ExitCode | undefined> {
  const started = await io.api.post<RolloutDetail>(path, reason ? { reason } : {}, { dry_run: dryRun });
  if (dryRun) {
    io.remark('start is allowed now; nothing was changed.');
    return undefined;
  }
  if (watch) return watchRollout(io, started.id, {});
  io.answer(started, (rollout) => renderRollout(rollout, io.context.now()));
  io.remark(`The rollout is running on the server. Next: hoodctl rollout status ${started.id} --watch`);
  return undefined;
}
