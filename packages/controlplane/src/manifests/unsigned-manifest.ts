import type { UpgradeManifest } from '@hoodcloud/contracts/files/upgrade-manifest';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { StoredManifest } from './manifest-reader.ts';

/**
 * Whether only an API key vouches for a manifest. It then has the authority of a manual rollout, not that of the
 * configuration source, of a signing key or of the chain's `trust.drafts`.
 */
export function restsOnApiKey({ origin, signedBy, isTrustedDraft }: StoredManifest): boolean {
  return origin === 'stored' && signedBy === null && !isTrustedDraft;
}

/** Why a manifest may not be used. Checked when it is stored, and again for each rollout, as settings may change. */
export function unsignedManifestProblems(stored: StoredManifest, manualRollouts: 'allow' | 'deny'): FieldError[] {
  if (!restsOnApiKey(stored)) return [];
  const remedy = 'Put it in the config directory, or sign it with a key in HOODCLOUD_MANIFEST_KEYS.';
  if (manualRollouts === 'deny') {
    const message = `${stored.file} is unsigned and comes from the API, which HOODCLOUD_MANUAL_ROLLOUTS=deny forbids. ${remedy}`;
    return [{ field: 'upgrade_id', code: 'manual_rollouts_denied', message }];
  }
  return privilegedFields(stored.manifest).map((field) => ({
    field: 'upgrade_id',
    code: 'manifest_needs_signature',
    message: `${stored.file} is unsigned and comes from the API, so it cannot set ${field}. ${remedy}`,
  }));
}

/** Fields that run commands or write arbitrary settings, and so would get around required artifact signatures. */
function privilegedFields({ hooks, config_edits, container, fork }: UpgradeManifest): string[] {
  return [
    ...(hooks.length > 0 ? ['hooks'] : []),
    ...(config_edits === undefined ? [] : ['config_edits']),
    ...(container === undefined ? [] : ['container']),
    ...(fork?.halt_config === undefined || fork.halt_config.key === 'halt-height' ? [] : ['fork.halt_config.key']),
  ];
}
