import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { ApiClient } from '../api/api-client.ts';
import { allPages } from '../api/api-client.ts';
import { UUID } from '../api/resolve-id.ts';
import { CliError } from '../core/cli-error.ts';

export const UPGRADE_ARGUMENT = ['<upgrade>', 'its id, a prefix of the id, its name, or CHAIN/NAME'] as const;

/**
 * An upcoming upgrade as the user names it. Open ones take precedence, because a moved plan leaves a cancelled namesake.
 * @throws CliError when none or several match
 */
export async function findUpgrade(api: ApiClient, given: string): Promise<UpcomingUpgradeView> {
  if (UUID.test(given)) return api.get<UpcomingUpgradeView>(PATHS.upcomingUpgrade(given));
  const all = await allPages<UpcomingUpgradeView>(api, PATHS.upcoming, { state: 'all' });
  const matches = all.filter(
    (upgrade) => (given !== '' && upgrade.id.startsWith(given)) || namesOf(upgrade).includes(given),
  );
  const open = matches.filter(({ state }) => !isClosed(state));
  const found = open.length > 0 ? open : matches;
  const [upgrade, second] = found;
  if (upgrade && !second) return upgrade;
  if (!upgrade) throw new CliError(`There is no upgrade "${given}".`, { next: 'hoodctl upcoming --state all' });
  const details = found.map(({ id, chain_profile_id, name, state }) =>
    oneLine(`${id}  ${chain_profile_id}/${name}  ${state}`),
  );
  throw new CliError(`Several upgrades match "${given}". Give the id of one:`, { details });
}

function namesOf({ chain_profile_id: chain, name, version }: UpcomingUpgradeView): string[] {
  return [name, version ?? name].flatMap((one) => [one, `${chain}/${one}`]);
}
