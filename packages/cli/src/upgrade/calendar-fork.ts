import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { isBeyondFork } from '@hoodcloud/domain/fork/fork-readiness';
import { forkOfRelease, type KnownFork, knownForkText } from '@hoodcloud/domain/fork/known-fork';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { allPages } from '../api/api-client.ts';
import { ApiError } from '../api/problem.ts';
import { confirm } from '../command/questions.ts';
import { CliError, UsageError } from '../core/cli-error.ts';
import type { CalendarFork, Upgrade } from './upgrade-manifest.ts';
import { runningVersions } from './upgrade-target.ts';

/**
 * The fork in the chain's calendar that this upgrade is for: the one that `--fork-plan` names, or the one whose
 * release it is. If that is only likely, the operator is asked.
 * @returns null if there is none, or if the flags give a height themselves
 * @throws CliError without a yes; UsageError if `--fork-plan` has no height here or in the calendar
 */
export async function calendarFork({ io, api, target, version, flags }: Upgrade): Promise<CalendarFork | null> {
  if ((flags.forkHeight ?? flags.haltHeight ?? flags.atHeight) !== undefined) return null;
  const chain = target.chain.chain_profile_id;
  const calendar = await allPages<UpcomingUpgradeView>(api, PATHS.upcoming, { chain_profile_id: chain }).catch(
    (error) => {
      if (error instanceof ApiError && error.status === 404) return []; // a control plane without a calendar
      throw error;
    },
  );
  const dated = calendar.flatMap((upcoming) => {
    const { id, binary_name, plan, height, fork_release: release } = upcoming;
    return binary_name === target.binary && height !== null && release
      ? [{ ...release, id, plan, height, upcoming }]
      : [];
  });
  if (flags.forkPlan !== undefined) return namedFork(dated, flags.forkPlan);
  const release = { version, checksums: [], running: runningVersions(target) };
  // A node that stayed behind does not make every later release the fork's. The control plane keeps those from it.
  const isCrossed = (fork: (typeof dated)[number]): boolean =>
    isBeyondFork(fork.upcoming.current_height, fork) &&
    forkOfRelease(release, [fork])?.evidence !== 'version' &&
    release.running.some((one) => one !== null && forkOfRelease({ ...release, running: [one] }, [fork]) === null);
  const match = forkOfRelease(
    release,
    dated.filter((fork) => !isCrossed(fork)),
  );
  const fork = dated.find((one) => one === match?.fork);
  if (fork === undefined) return null;
  const text = oneLine(knownForkText(fork));
  if (match?.evidence === 'version') {
    io.remark(`${version} is the release for ${text}, so it has to wait for that height.`);
    return fork;
  }
  if (!flags.yes && (await confirm(io, `Is ${version} the release for ${text}?`))) return fork;
  const flag = fork.plan === null ? `--halt-height ${fork.height}` : '--fork-plan and its name';
  throw new CliError(`${version} may be the release for ${text}. A node that gets it early stops working.`, {
    next: `if it is, add ${flag}; if not, name the fork's version with hoodctl upcoming announce`,
  });
}

function namedFork<Dated extends KnownFork & CalendarFork>(dated: readonly Dated[], name: string): Dated {
  const named = dated.filter(({ plan }) => plan?.toLowerCase() === name.toLowerCase());
  // While a proposal to move the plan is being voted on, the plan that has passed still stands.
  const [fork, ...others] = named.length > 1 ? named.filter(({ upcoming }) => upcoming.state !== 'proposed') : named;
  if (fork !== undefined && others.length === 0) return fork;
  const known = dated.length === 0 ? '' : ` It has ${dated.map(knownForkText).join(' and ')}.`;
  const what = named.length === 0 ? 'no plan' : 'several heights for the plan';
  throw new UsageError(oneLine(`The calendar has ${what} "${name}".${known}`), {
    next: 'check the name against the proposal, or add --fork-height; if all nodes are past the fork, leave out --fork-plan',
  });
}
