import { createHash } from 'node:crypto';
import { forkField } from '@hoodcloud/contracts/files/manifest-fork';
import type { AdoptDraftRequest } from '@hoodcloud/contracts/http/upcoming-requests';
import type { ChosenDraft } from '@hoodcloud/domain/upcoming/choose-draft';
import type { CalendarEntry } from '@hoodcloud/domain/upcoming/evaluate-upgrade';
import { stringify } from 'yaml';

export interface ManifestChoices extends Pick<AdoptDraftRequest, 'migration_type' | 'recovery_plan'> {
  readonly chain: string;
  /** Null: every type. */
  readonly nodeType: string | null;
}

/** A draft as a manifest. Its ID ends in a hash of its content, so it never takes the place of another. */
export function draftManifest(
  { binary, plan, height }: CalendarEntry,
  { source, version, files, layout }: ChosenDraft,
  { chain, nodeType, migration_type, recovery_plan }: ManifestChoices,
): { readonly upgradeId: string; readonly content: string } {
  const artifacts = files.map(({ platform, url, checksum, member, signature, files }) => [
    platform,
    {
      url,
      checksum,
      member: member ?? undefined,
      signature: signature ?? undefined,
      files: files?.length ? files : undefined,
    },
  ]);
  const fields = {
    chain_profile_id: chain,
    node_type: nodeType ?? undefined,
    binary_name: binary,
    target_version: version,
    artifacts: Object.fromEntries(artifacts),
    layout: layout ?? undefined,
    fork: height === null ? undefined : forkField({ plan, height }),
    state_compatibility: migration_type && { migration_type },
    recovery_plan,
  };
  const name = [binary, version, nodeType ?? []]
    .flat()
    .join('-')
    .replace(/[^A-Za-z0-9._-]/g, '-')
    .replace(/^[._-]+/, '')
    .slice(0, 90);
  const upgradeId = `${name}-${createHash('sha256').update(JSON.stringify(fields)).digest('hex').slice(0, 8)}`;
  const yaml = stringify({ upgrade_id: upgradeId, ...fields }, { lineWidth: 0, aliasDuplicateObjects: false });
  return { upgradeId, content: `# Adopted from a draft. Source: ${source}.\n${yaml}` };
}
