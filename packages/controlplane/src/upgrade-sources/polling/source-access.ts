import { GithubReleases } from '@hoodcloud/contracts/releases/github-releases';
import type { ReleaseAccess } from '@hoodcloud/contracts/releases/release-question';
import type { SourceSettings } from '../../config/config.ts';
import { guardedFetch } from '../../network/guarded-fetch.ts';

/** How one process reaches the internet. Its loops share one GitHub client, and with it ETags and rate limits. */
export interface SourceAccess extends ReleaseAccess {
  readonly settings: SourceSettings;
}

export function sourceAccess(settings: SourceSettings, signal: AbortSignal): SourceAccess {
  const network = { fetch: guardedFetch(settings.privateOrigins), signal };
  const github = new GithubReleases({
    ...network,
    baseUrl: settings.githubApiUrl,
    token: settings.githubToken ?? undefined,
  });
  return {
    settings,
    network,
    github,
    hostChecks: () => import('@hoodcloud/agent/runtime/artifacts/host-checks'),
    downloadLimit: { bytes: 1024 ** 3, ms: 10 * 60_000 },
    isPlainRegistry: (host) => settings.privateOrigins.includes(`http://${host}`),
  };
}
