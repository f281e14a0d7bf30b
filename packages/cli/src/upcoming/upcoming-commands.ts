import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { unreadyNodesText } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView, UpgradeSourceView } from '@hoodcloud/contracts/http/upcoming';
import { isPrepared } from '@hoodcloud/contracts/http/upcoming-manifests';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { UPCOMING_STATES } from '@hoodcloud/domain/upcoming/upcoming-state';
import { type Command, Option } from 'commander';
import { allPages } from '../api/api-client.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { duration } from '../command/option-values.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { addAcceptHashCommand } from './accept-hash-command.ts';
import { addAnnounceCommand } from './announce-command.ts';
import { addDraftCommands } from './draft-commands.ts';
import { addFeedCommands } from './feed-commands.ts';
import { findUpgrade, UPGRADE_ARGUMENT } from './find-upgrade.ts';
import { showUpgrade } from './show-upgrade.ts';
import { nextCommand, renderSources, renderUpgrades } from './upcoming-text.ts';

const AFTER = `
Examples:
  $ hoodctl upcoming                          the known upgrades, soonest first
  $ hoodctl upcoming --within 24h --check     exit with 3 if a decided upgrade expected within a day is not prepared
  $ hoodctl upcoming show gaia/v19
  $ hoodctl upcoming adopt gaia/v19           store its draft as a manifest`;

interface ListFlags {
  readonly chain?: string;
  readonly state: string;
  readonly within?: number;
  readonly check?: boolean;
}

/** `hoodctl upcoming …` */
export function addUpcomingCommands(program: Command, act: Act): void {
  const upcoming = program
    .command('upcoming')
    .description('the calendar of upgrades that are coming')
    .addHelpText('after', AFTER);
  upcoming
    .command('list', { isDefault: true })
    .description('list upcoming upgrades, soonest first (the default)')
    .option('--chain <id>', 'only this chain')
    .addOption(
      new Option('--state <state>', 'only this state; open is all but done and canceled')
        .choices(['open', 'all', ...UPCOMING_STATES])
        .default('open'),
    )
    .option(
      '--within <duration>',
      'only upgrades expected within this time, such as 24h, and heights without an estimate',
      duration,
    )
    .option('--check', 'exit with 3 if a source fails, or a decided upgrade with a date is missed or not prepared')
    .action(act<ListFlags>(list));
  upcoming
    .command('show')
    .argument(...UPGRADE_ARGUMENT)
    .description('show an upgrade with its sources, draft and what is missing')
    .action(act(async (io, [given = '']) => showUpgrade(io, await findUpgrade(io.api, given))));
  upcoming
    .command('sources')
    .description('show whether each source of upgrades works')
    .option('--check', 'exit with 3 if one is failing')
    .action(act<{ check?: boolean }>(sources));
  addAnnounceCommand(upcoming, act);
  addDraftCommands(upcoming, act);
  addAcceptHashCommand(upcoming, act);
  addFeedCommands(upcoming, act);
}

async function list(
  io: CommandIo,
  _: readonly string[],
  { chain, state, within, check }: ListFlags,
): Promise<ExitCode> {
  const now = io.context.now();
  const all = await allPages<UpcomingUpgradeView>(io.api, PATHS.upcoming, { chain_profile_id: chain, state });
  // A height without an estimate may be next.
  const items = all.filter(
    ({ expected_at: at, height }) =>
      within === undefined || (at === null ? height !== null : Date.parse(at) - now.getTime() <= within),
  );
  io.answer(items, (upgrades) => renderUpgrades(upgrades, now));
  if (items.length === 0) io.remark('No upgrades found.');
  if (io.format === 'table') {
    for (const upgrade of items) {
      const name = `${upgrade.chain_profile_id}/${upgrade.name}`;
      const nodes = unreadyNodesText(upgrade);
      if (nodes !== null) io.remark(`Not ready for ${name}: ${nodes}.`);
      const verdict = upgrade.problems.find(({ code }) => code === 'nodes_not_ready');
      if (verdict) io.remark(oneLine(`${name}: ${verdict.message}`));
      if (upgrade.state === 'needs_binary' && upgrade.height !== null)
        io.remark(oneLine(`${name} has no release yet. Next: ${nextCommand(upgrade)}`));
    }
  }
  if (!check && io.format !== 'table') return EXIT.done;
  // An empty calendar means nothing while a source is down.
  const failing = (await readSources(io)).filter(
    ({ status, chain_profile_id }) => status === 'failing' && (chain ?? chain_profile_id) === chain_profile_id,
  ).length;
  // Not a remark, which JSON output drops: nothing else would explain the exit code.
  if (failing > 0)
    io.context.err.write(`Upgrades may be missing. Failing sources: ${failing}; see hoodctl upcoming sources.\n`);
  return check && (failing > 0 || items.some(needsAction)) ? EXIT.needsPerson : EXIT.done;
}

function needsAction(upgrade: UpcomingUpgradeView): boolean {
  const { state, height, due_at } = upgrade;
  if (state === 'proposed' || state === 'done' || state === 'cancelled') return false;
  return state === 'missed' || (!isPrepared(upgrade) && (height ?? due_at) !== null);
}

async function sources(io: CommandIo, _: readonly string[], { check }: { check?: boolean }): Promise<ExitCode> {
  const items = await readSources(io);
  io.answer(items, (all) => renderSources(all, io.context.now()));
  if (items.length === 0)
    io.remark("No source has been read. The watch block of a chain's profile.yaml turns them on.");
  return check && items.some(({ status }) => status === 'failing') ? EXIT.needsPerson : EXIT.done;
}

async function readSources(io: CommandIo): Promise<UpgradeSourceView[]> {
  return (await io.api.get<{ items: UpgradeSourceView[] }>(PATHS.upgradeSources)).items;
}
