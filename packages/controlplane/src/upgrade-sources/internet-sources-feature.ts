import type { SourceSettings } from '../config/config.ts';
import type { Feature, Services } from '../feature/feature.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import { withUploads } from '../stored-files/uploads.ts';
import { acceptHashRoute } from './completion/accept-hash-route.ts';
import { completionLoop } from './completion/completion-loop.ts';
import { sourceAccess } from './polling/source-access.ts';
import { sourceLoop } from './polling/source-loop.ts';
import { registrySource } from './registry/registry-source.ts';
import { githubSource } from './releases/github-source.ts';

/** GitHub releases, the chain registry, and the lookups that complete any source's draft. All are opt-in per chain. */
export function internetSourcesFeature(services: Services, files: ChainReaders, settings: SourceSettings): Feature {
  const stopping = new AbortController();
  const access = sourceAccess(settings, stopping.signal);
  const network = { ...access.network, fetch: withUploads(services.db, access.network.fetch) };
  const loops = [
    sourceLoop(services, files.chains, githubSource(access), stopping.signal),
    sourceLoop(services, files.chains, registrySource(services.db, access), stopping.signal),
    completionLoop(services, files.chains, { ...access, network }),
  ];
  return {
    name: 'internet-sources',
    routes: (api) => acceptHashRoute(api, services.db, files, access),
    reconcilers: loops.map((loop) => ({ ...loop, abort: () => stopping.abort() })),
  };
}
