import type { Page } from '@hoodcloud/contracts/common/fields';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutGroupView } from '@hoodcloud/contracts/http/rollout-groups';
import { resolveGroupId, resolveRolloutId } from '../api/resolve-id.ts';
import { CliError } from '../core/cli-error.ts';
import type { CommandIo } from './command-io.ts';
import { canAsk } from './questions.ts';

type Listed = Pick<RolloutGroupView, 'id' | 'chain_profile_id' | 'created_by' | 'ended_at'> & { status: string };

const KINDS = {
  rollout: { path: PATHS.rollouts, resolve: resolveRolloutId },
  group: { path: PATHS.groups, resolve: resolveGroupId },
};
/** For this long, somebody may still mean a finished one by `latest`. */
const RECENT_MS = 24 * 3_600_000;

/**
 * The rollout or group that an action changes.
 * @throws CliError if it is given as `latest`, and the caller may mean another one than the newest
 */
export async function idToChange(
  io: CommandIo,
  noun: keyof typeof KINDS,
  given: string,
  action: string,
): Promise<string> {
  const { path, resolve } = KINDS[noun];
  if (given !== 'latest') return resolve(io.api, given);
  const [newest, ...older] = (await io.api.get<Page<Listed>>(path, { limit: 100 })).items;
  if (newest === undefined) throw new CliError(`There is no ${noun} "latest".`, { next: `hoodctl ${noun} list` });
  const rivals = older.filter((other) => mayBeMeant(io, action, other, newest));
  if (rivals.length === 0) return newest.id;
  throw new CliError(`"latest" is ambiguous, so nothing was changed. It could mean:`, {
    details: [newest, ...rivals].map(
      (one) => `${one.id}  ${one.chain_profile_id}, ${one.status}, by ${one.created_by}`,
    ),
    next: 'repeat the command with one of these ids',
  });
}

function mayBeMeant(io: CommandIo, action: string, other: Listed, newest: Listed): boolean {
  const hasOtherCreator = other.created_by !== newest.created_by;
  const isAutomatic = hasOtherCreator && newest.created_by.startsWith('system:');
  if (other.chain_profile_id === newest.chain_profile_id && !isAutomatic) return false;
  if (action === 'start' || action === 'stage') return other.status === 'pending';
  if (other.ended_at === null) return true;
  if (io.context.now().getTime() - Date.parse(other.ended_at) > RECENT_MS) return false;
  // A script that upgrades one chain after another means its own last one.
  return isAutomatic || ((action === 'rollback' || action === 'retry') && (hasOtherCreator || canAsk(io)));
}
