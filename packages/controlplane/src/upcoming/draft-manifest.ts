import { createHash } from 'node:crypto';
import { forkField } from '@hoodcloud/contracts/files/manifest-fork';
import type { AdoptDraftRequest } from '@hoodcloud/contracts/http/upcoming-requests';
import { artifactsField, manifestText, upgradeIdFrom } from '@hoodcloud/contracts/releases/manifest-text';
import type { ChosenDraft } from '@hoodcloud/domain/upcoming/choose-draft';
import type { CalendarEntry } from '@hoodcloud/domain/upcoming/evaluate-upgrade';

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
  const fields = {
    chain_profile_id: chain,
    node_type: nodeType ?? undefined,
    binary_name: binary,
    target_version: version,
    artifacts: artifactsField(files),
    layout: layout ?? undefined,
    fork: height === null ? undefined : forkField({ plan, height }),
    state_compatibility: migration_type && { migration_type },
    recovery_plan,
  };
  const name = upgradeIdFrom([binary, version, nodeType], 90);
  const upgradeId = `${name}-${createHash('sha256').update(JSON.stringify(fields)).digest('hex').slice(0, 8)}`;
  return {
    upgradeId,
    content: manifestText([`Adopted from a draft. Source: ${source}.`], { upgrade_id: upgradeId, ...fields }),
  };
}
