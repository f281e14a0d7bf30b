import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { ANNOUNCEMENT_STATUSES } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { type Command, Option } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { pairs, wholeNumber } from '../command/option-values.ts';
import { UsageError } from '../core/cli-error.ts';
import type { UploadedBuilds } from '../uploads/local-builds.ts';
import { showUpgrade } from './show-upgrade.ts';

const AFTER = `
For build pipelines. Repeating the command replaces the announcement. It only drafts a manifest.

  $ hoodctl upcoming announce gaia v19.0.0 --plan v19 \\
      --artifact linux/amd64=https://builds.example.org/gaiad --checksum linux/amd64=sha256:…
  $ hoodctl upcoming announce gaia v19.0.0 --plan v19 --file ./build/gaiad
  $ hoodctl upcoming announce gaia v19.0.0 --plan v19 --status cancelled`;

const repeated = (text: string, before: readonly string[] = []): string[] => [...before, text];

type ByPlatform = Readonly<Record<string, string>>;

interface AnnounceFlags {
  readonly key?: string;
  readonly status?: string;
  readonly binary?: string;
  readonly plan?: string;
  readonly height?: number;
  readonly due?: string;
  readonly artifact?: ByPlatform;
  readonly checksum?: ByPlatform;
  readonly file?: readonly string[];
  readonly signature?: readonly string[];
  readonly member?: string;
  readonly title?: string;
  readonly notes?: string;
  readonly link?: string;
  readonly reason?: string;
  readonly dryRun?: boolean;
}

/** `hoodctl upcoming announce` */
export function addAnnounceCommand(upcoming: Command, act: Act): void {
  upcoming
    .command('announce')
    .argument('<chain>', 'the chain')
    .argument('[version]', 'the version that nodes run afterwards; required without --plan')
    .description('add an upgrade or a build of your own to the calendar')
    .option('--plan <name>', 'the governance plan that it is for')
    .option('--binary <name>', "the component (default: the profile's first)")
    .addOption(new Option('--height <n>', 'the block height of the upgrade').argParser(wholeNumber).conflicts('due'))
    .option('--due <time>', 'the deadline (RFC 3339), if there is no height')
    .option('--artifact <platform=url>', 'a download; repeat for each platform', pairs)
    .option('--checksum <platform=sha256>', 'the checksum of each download', pairs)
    .addOption(
      new Option('--file <[platform=]path>', 'upload this binary or archive instead; repeat for each platform')
        .argParser(repeated)
        .conflicts('artifact'),
    )
    .option('--signature <[platform=]path>', 'the signature of --file, unless it is beside the file', repeated)
    .option('--member <path>', 'the binary inside each download, if they are archives')
    .option('--title <text>', 'a title for the calendar')
    .option('--notes <text>', 'release notes')
    .option('--link <url>', 'a page about it')
    .addOption(new Option('--status <status>', 'cancelled withdraws it').choices(ANNOUNCEMENT_STATUSES))
    .option('--key <key>', 'identifies the announcement (default: the version or plan, after --binary if given)')
    .option('--reason <text>', 'reason, recorded in the audit log')
    .option('--dry-run', 'show the result without changing anything')
    .addHelpText('after', AFTER)
    .action(act<AnnounceFlags>(announce));
}

async function announce(io: CommandIo, [chain = '', version]: readonly string[], flags: AnnounceFlags): Promise<void> {
  const { status, binary, plan, height, due, title, notes, link, reason, dryRun } = flags;
  const name = version ?? plan;
  if (name === undefined) throw new UsageError('Give a version, --plan or both.');
  const key = flags.key ?? (binary === undefined ? name : `${binary}-${name}`).replace(/[^\w.+-]/g, '_');
  const { artifacts, layout } = flags.file
    ? await upload(io, chain, flags)
    : { artifacts: artifactsOf(flags), layout: undefined };
  const body = {
    status,
    binary_name: binary,
    version,
    plan,
    height,
    due_at: due,
    artifacts,
    layout,
    title,
    notes,
    link,
    reason,
  };
  showUpgrade(io, await io.api.put<UpcomingUpgradeView>(PATHS.announcement(chain, key), body, { dry_run: dryRun }));
  if (dryRun) io.remark('Dry run: nothing was changed.');
}

/** A dry run uploads nothing, so its announcement cannot name the files. */
async function upload(io: CommandIo, chain: string, flags: AnnounceFlags): Promise<Partial<UploadedBuilds>> {
  // Loaded on demand, because the archive and signature code would slow every other command's start.
  const { announcedBuilds } = await import('../uploads/announced-builds.ts');
  const { file, signature, member, reason, dryRun } = flags;
  const checksum = Object.entries(flags.checksum ?? {}).map((pair) => pair.join('='));
  const given = { file, signature, checksum, member: member === undefined ? [] : [member], reason, dryRun };
  const builds = await announcedBuilds(io, chain, flags.binary, given);
  if (dryRun) io.remark('The files were checked. They are not uploaded, so the result has no draft.');
  return dryRun ? {} : builds;
}

function artifactsOf({ artifact = {}, checksum = {}, member, signature }: AnnounceFlags): object | undefined {
  if (signature !== undefined) throw new UsageError('--signature needs --file.');
  const platforms = Object.keys({ ...artifact, ...checksum });
  for (const platform of platforms) {
    if (!(platform in artifact)) throw new UsageError(`--checksum names ${platform}, but no --artifact does.`);
    if (!(platform in checksum))
      throw new UsageError(`--checksum ${platform}=SHA256 is missing. Get it with sha256sum.`);
  }
  if (platforms.length === 0 && member !== undefined) throw new UsageError('--member needs --artifact or --file.');
  if (platforms.length === 0) return undefined;
  return Object.fromEntries(platforms.map((one) => [one, { url: artifact[one], checksum: checksum[one], member }]));
}
