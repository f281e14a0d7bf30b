import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { pairs } from '../command/option-values.ts';
import { confirm } from '../command/questions.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { findUpgrade, UPGRADE_ARGUMENT } from './find-upgrade.ts';
import { showUpgrade } from './show-upgrade.ts';

const AFTER = `
The control plane first looks for a checksum in the release. If there is none, it downloads the file and you are asked to
accept its hash, which is recorded with your name. Without an answer, nothing is accepted and the exit code is 3.`;

/** The control plane downloads the files before it answers. */
const TIMEOUT_MS = 30 * 60_000;

interface AcceptFlags {
  readonly checksum?: Readonly<Record<string, string>>;
  readonly yes?: boolean;
  readonly reason?: string;
}

/** `hoodctl upcoming accept-hash` */
export function addAcceptHashCommand(upcoming: Command, act: Act): void {
  upcoming
    .command('accept-hash')
    .argument(...UPGRADE_ARGUMENT)
    .description('trust the hash of one download whose checksum is not published')
    .option('--checksum <platform=sha256>', 'accept this hash and no other, without asking; repeatable', pairs)
    .option('--yes', 'accept whatever is downloaded, without asking')
    .option('--reason <text>', 'why you trust it, recorded in the audit log')
    .addHelpText('after', AFTER)
    .action(act<AcceptFlags>(acceptHash));
}

async function acceptHash(io: CommandIo, [given = '']: readonly string[], flags: AcceptFlags): Promise<ExitCode> {
  const { id } = await findUpgrade(io.api, given);
  const send = (checksums: AcceptFlags['checksum'], dry_run?: boolean) =>
    io.api.post<UpcomingUpgradeView>(
      PATHS.upcomingAcceptHash(id),
      { checksums, reason: flags.reason },
      { dry_run },
      TIMEOUT_MS,
    );
  let checksums = flags.checksum;
  if (checksums === undefined && !flags.yes) {
    io.remark('Downloading…');
    const { draft } = await send(undefined, true);
    const files = (draft?.files ?? []).filter(({ accepted_by }) => accepted_by !== null);
    checksums = Object.fromEntries(files.map(({ platform, checksum }) => [platform, String(checksum)]));
    for (const { platform, url, checksum } of files) io.remark(`${oneLine(`${platform}: ${url}`)}\n  ${checksum}`);
    if (files.length > 0 && !(await confirm(io, 'Nobody has published these hashes. Accept them?'))) {
      const named = Object.entries(checksums).map(
        ([platform, checksum]) => `--checksum ${oneLine(platform)}=${checksum}`,
      );
      io.answer({ accepted: false, checksums }, () => `Nothing was accepted. To accept them, add ${named.join(' ')}\n`);
      return EXIT.needsPerson;
    }
  }
  showUpgrade(io, await send(checksums));
  return EXIT.done;
}
