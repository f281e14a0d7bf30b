import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import type { Fork } from '@hoodcloud/domain/fork/fork';
import type { ApiClient } from '../api/api-client.ts';

interface NamedManifest {
  readonly chain_profile_id?: string | undefined;
  readonly upgrade_id?: string | undefined;
}

/** The fork that a request's manifest declares; undefined if there is none or the manifest is unreadable. */
export async function manifestFork(
  api: ApiClient,
  { chain_profile_id, upgrade_id }: NamedManifest,
): Promise<Fork | undefined> {
  if (chain_profile_id === undefined || upgrade_id === undefined) return undefined;
  const { items } = await api.get<{ items: ManifestView[] }>(PATHS.chainManifests(chain_profile_id));
  return items.find((manifest) => manifest.upgrade_id === upgrade_id)?.upgrade?.fork;
}
