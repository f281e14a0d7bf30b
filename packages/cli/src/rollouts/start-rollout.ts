import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { CommandIo } from '../command/command-io.ts';
import type { ExitCode } from '../core/exit-code.ts';
import { watchRollout } from '../watch/watch-rollout.ts';
import { renderRollout } from './rollout-text.ts';

export interface StartFlags {
  readonly watch?: boolean;
  readonly reason?: string;
  readonly dryRun?: boolean;
}

/** Starts a pending rollout, and watches it if `--watch` is set. */
export async function startAndShow(io: CommandIo, id: string, flags: StartFlags): Promise<ExitCode | undefined> {
  return startAt(io, PATHS.rolloutControl(id, 'start'), flags);
}

/** Posts a start request to an endpoint that returns the rollout. */
export async function startAt(
  io: CommandIo,
  path: string,
  { watch, reason, dryRun }: StartFlags,
): Promise<ExitCode | undefined> {
  const api = await io.api();
  const started = await api.post<RolloutDetail>(path, reason ? { reason } : {}, { dry_run: dryRun });
  if (dryRun) {
    io.remark('start is allowed now; nothing was changed.');
    return undefined;
  }
  if (watch) return watchRollout(io, started.id);
  io.answer(started, (rollout) => renderRollout(rollout, io.context.now()));
  io.remark(`The rollout is running on the server. Next: hoodctl rollout status ${started.id} --watch`);
  return undefined;
}
