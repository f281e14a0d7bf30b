import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ChainView } from '@hoodcloud/contracts/http/chains';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { ReleaseSettingsView } from '@hoodcloud/contracts/http/stored-manifests';
import { allPages } from '../api/api-client.ts';
import type { CommandIo } from '../command/command-io.ts';
import { UsageError } from '../core/cli-error.ts';
import { type BuildFlags, type UploadedBuilds, uploadBuilds } from './local-builds.ts';

/** The files of `hoodctl upcoming announce --file`, for the named component or else the chain's first. */
export async function announcedBuilds(
  io: CommandIo,
  chain: string,
  named: string | undefined,
  flags: BuildFlags,
): Promise<UploadedBuilds> {
  const { binaries } = await io.api.get<ChainView>(PATHS.chain(chain));
  const component = binaries.find(({ name }) => name === (named ?? name));
  if (component === undefined) {
    throw new UsageError(`${chain} has no component ${named ?? 'that can be read'}.`, {
      next: `hoodctl chain show ${chain}`,
    });
  }
  const { name: binary } = component;
  const nodes = await allPages<NodeView>(io.api, PATHS.nodes, { chain_profile_id: chain });
  const takers = nodes.flatMap(({ platform, components }) =>
    components
      .filter(({ binary_name }) => binary_name === binary)
      .map(({ artifact_kind }) => ({ platform, artifact_kind })),
  );
  const withFiles = takers.filter(({ artifact_kind }) => artifact_kind === 'file');
  const kind = (withFiles[0] ?? takers[0] ?? component).artifact_kind;
  const platforms = [...new Set(withFiles.flatMap(({ platform }) => platform ?? []))].sort();
  const settings = await io.api.get<ReleaseSettingsView>(PATHS.releaseSettings(chain, binary));
  const builds = await uploadBuilds(io, { chain, binary, kind, platforms, exact: false, settings }, flags);
  const missing = platforms.filter((platform) => !(platform in builds.artifacts));
  if (missing.length > 0) io.remark(`Some nodes run on ${missing.join(' and ')}, and no --file is built for that.`);
  if (withFiles.length < takers.length) io.remark('Some nodes are containers, which need an image instead of --file.');
  return builds;
}
