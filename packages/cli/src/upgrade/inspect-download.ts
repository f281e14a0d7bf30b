import { archiveFormat, isDebianPackage } from '@hoodcloud/agent/runtime/artifacts/archive/archive-format';
import { walkArchive } from '@hoodcloud/agent/runtime/artifacts/archive/walk-archive';
import { chooseMember, needsDirectory, type PackedFile, runsOn } from '@hoodcloud/domain/release/find/choose-member';
import { HEADER_BYTES, programPlatform } from '@hoodcloud/domain/release/import/program-header';
import type { CommandIo } from '../command/command-io.ts';
import { CliError } from '../core/cli-error.ts';
import { startOf } from '../imports/verify-artifacts.ts';
import { choose } from './questions.ts';

/** A verified download, and what is expected in it. */
export interface Inspection {
  readonly path: string;
  readonly name: string;
  readonly binary: string;
  readonly platform: string;
  /** From `--member`. */
  readonly member: string | undefined;
  /** From the preset. */
  readonly pattern: string | null;
}

export interface Contents {
  /** Undefined for a bare binary or a package. */
  readonly member: string | undefined;
  readonly needsDirectory: boolean;
}

/** Finds the binary in a download, with the same archive reader that hosts use, and checks its platform. */
export async function inspectDownload(io: CommandIo, wanted: Inspection): Promise<Contents> {
  const { path, name, binary, platform } = wanted;
  if (await isDebianPackage(path)) return { member: undefined, needsDirectory: false };
  if ((await archiveFormat(path, name).catch(() => null)) === null) {
    const built = programPlatform(await startOf(path));
    if (built === platform) return { member: undefined, needsDirectory: false };
    if (built === null) throw new CliError(`${name} is not a binary, a .deb, a .zip or a compressed tar archive.`);
    throw otherPlatform(`${name} is built for ${built}, not for ${platform}.`, platform);
  }
  const files = await packedFiles(io, path, name);
  const given = wanted.member?.replace(/^\.\//, '');
  const found = given === undefined ? chooseMember(files, wanted) : { member: given };
  if ('candidates' in found && found.candidates.length === 0) {
    throw otherPlatform(`${name} contains no binary for ${platform}.`, platform);
  }
  if ('candidates' in found && found.candidates.length === 1) {
    throw new CliError(`${name} contains no ${binary}, only ${found.candidates[0]}.`, {
      next: `if that is the right binary, add --member ${found.candidates[0]}`,
    });
  }
  const member =
    'member' in found ? found.member : await choose(io, `${name} has several binaries:`, found.candidates, '--member');
  const file = files.find((one) => one.name === member);
  if (file === undefined) {
    const details = files.slice(0, 20).map((one) => one.name);
    throw new CliError(`${name} has no regular file ${member}. It contains:`, { details, next: 'correct --member' });
  }
  if (!runsOn(file, platform)) throw otherPlatform(`${member} in ${name} is not a binary for ${platform}.`, platform);
  return { member, needsDirectory: needsDirectory(files, member) };
}

function otherPlatform(message: string, platform: string): CliError {
  return new CliError(message, { next: `add --url ${platform}=URL, or leave those nodes out with --platform` });
}

async function packedFiles({ context }: CommandIo, path: string, url: string): Promise<PackedFile[]> {
  const files: PackedFile[] = [];
  await walkArchive({ path, url, signal: context.interrupted }, async ({ name, type, content }) => {
    if (type !== 'file') return;
    let start = Buffer.alloc(0);
    for await (const chunk of await content()) {
      if (start.length < HEADER_BYTES) start = Buffer.concat([start, chunk.subarray(0, HEADER_BYTES)]);
    }
    files.push({ name, start });
  });
  return files;
}
