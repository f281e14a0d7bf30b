import { PRESETS } from '@hoodcloud/contracts/presets/presets';
import { isProjectUrl } from '@hoodcloud/contracts/releases/release-location';
import { resolveRelease } from '@hoodcloud/contracts/releases/resolve-release';
import type { PublishedRelease } from '@hoodcloud/domain/release/find/published-release';
import { fileNameOf } from '@hoodcloud/domain/release/import/announcement';
import type { Evaluation } from '@hoodcloud/domain/release/import/evaluate-announcement';
import { importDefect } from '@hoodcloud/domain/release/import/import-defects';
import type { CommandIo } from '../command/command-io.ts';
import type { ImportOptions } from './import-options.ts';
import { releaseAccess } from './release-access.ts';

/** Adds the signatures of the announced files, and with `--verify` what their downloads show. */
export async function resolveImported(
  io: CommandIo,
  { artifacts, defects }: Evaluation,
  release: { readonly version: string | null; readonly published: PublishedRelease | undefined },
  { binary, verify }: ImportOptions,
): Promise<Evaluation> {
  const access = releaseAccess(io, {}, { allowHttp: true });
  // There is no chain to name the client, but its URLs do.
  const sources = Object.values(PRESETS).map(({ releases }) => releases);
  const source = sources.find((one) => artifacts.some(({ url }) => isProjectUrl(access, one, url)) && one.assets) ?? {};
  const wanted = artifacts.filter(({ url }) => URL.canParse(url));
  const resolved = await resolveRelease(access, {
    source,
    binary,
    version: release.version ?? '',
    published: release.published,
    depth: verify ? 'download' : 'offline',
    allowPrerelease: true,
    platforms: wanted.map(({ platform, url, checksum, member, announced }) => {
      const stated = [{ checksum, source: fileNameOf(announced.checksum?.file ?? '') }];
      return { platform, url, member, stated, files: [] };
    }),
  });
  const found = wanted.flatMap(({ platform, announced }) =>
    resolved.problems
      .filter((problem) => problem.platform === platform)
      .map(({ code, message, params }) =>
        importDefect(code === 'platform_missing' ? 'release_unreadable' : code, announced, { message, ...params }),
      ),
  );
  return {
    artifacts: artifacts.map((artifact) => {
      const { signature, member = null } =
        resolved.artifacts.find(({ platform }) => platform === artifact.platform) ?? {};
      return { ...artifact, signature, member: verify ? member : artifact.member };
    }),
    defects: [...defects, ...found],
  };
}
