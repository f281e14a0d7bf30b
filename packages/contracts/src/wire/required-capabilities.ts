import { parseKey } from '@hoodcloud/domain/config/config-key';
import type { AgentCapability } from '@hoodcloud/domain/node/agent-capability';
import { isUploadUrl } from '@hoodcloud/domain/release/stored-file';
import {
  type ConfigEdit,
  DataRestore,
  Operation,
  ReleaseLayout,
  SignatureFormat,
  type UpgradePayload,
} from './agent-v1.ts';
import { urlsOf } from './artifact-urls.ts';

/**
 * When a command needs each capability. A field needs one if an agent that ignores the field would do something other
 * than what was asked.
 */
const NEEDED_IF: Readonly<
  Record<
    Exclude<AgentCapability, 'preflight' | 'stays_armed' | 'governance' | 'logs' | 'start_rules'>,
    (payload: UpgradePayload) => boolean
  >
> = {
  release_layouts: ({ artifact }) =>
    artifact !== undefined &&
    (artifact.files.length > 0 || [ReleaseLayout.DIRECTORY, ReleaseLayout.PACKAGE].includes(artifact.layout)),
  config_edits: ({ configEdits, haltConfig }) => configEdits.length > 0 || haltConfig !== undefined,
  typed_values: ({ configEdits }) => configEdits.some(dependsOnSpelling),
  relative_configs: ({ configEdits }) => configEdits.some(({ path }) => !path.startsWith('/')),
  container_args: ({ containerArgs }) => containerArgs !== undefined,
  free_space: ({ freeBytes }) => freeBytes > 0n,
  openpgp: usesOpenPgp,
  json_probes: ({ healthProbes }) => (healthProbes?.probes.length ?? 0) > 0,
  beacon_duties: ({ hooks }) => hooks.some(({ beacon }) => beacon !== undefined),
  // Only what a manifest demands: an upgrade that older agents have always taken is not refused now.
  checkpoints: ({ checkpoint, restoreData, undoesAttemptId }) =>
    undoesAttemptId === ''
      ? checkpoint?.mode === 'required' || checkpoint?.damageStatedBy === 'manifest'
      : restoreData === DataRestore.REQUIRED,
  rollback_hooks: ({ hooks }) => hooks.some(({ inRollback }) => inRollback),
  restart: ({ restartPid }) => restartPid !== 0,
  prefetch: ({ prefetch }) => prefetch,
  // A rollback looks in the host's backups first, which any agent can do.
  uploads: ({ artifact, undoesAttemptId }) =>
    artifact !== undefined && undoesAttemptId === '' && urlsOf(artifact).some(isUploadUrl),
  hook_exit_codes: ({ hooks }) => hooks.some(({ acceptedExitCodes }) => acceptedExitCodes.length > 0),
};

/** The capabilities that a command needs. An undo or a cleanup needs none, so that it is never refused. */
export function requiredCapabilities(payload: UpgradePayload): string[] {
  if (payload.operation !== Operation.UPGRADE && payload.operation !== Operation.STAGE) return [];
  return Object.entries(NEEDED_IF).flatMap(([name, isNeeded]) => (isNeeded(payload) ? [name] : []));
}

/** Without a signature nothing is verified, as in a rollback from a backup, so the policy alone needs nothing. */
function usesOpenPgp({ artifact, signaturePolicy: policy }: UpgradePayload): boolean {
  const signature = artifact?.signature;
  if (signature === undefined) return false;
  if (signature.format === SignatureFormat.OPENPGP || signature.checksumsUrl !== '') return true;
  return (
    policy?.required === true && (policy.threshold > 1 || policy.publicKeys.some((key) => key.includes('BEGIN PGP')))
  );
}

/** The edits that an agent of 0.2.0 may get wrong without noticing. */
function dependsOnSpelling({ path, format, keys }: ConfigEdit): boolean {
  const isOddNumber = (name: string | number): boolean =>
    !Number.isNaN(Number(name)) && `${Number(name)}` !== `${name}`;
  return keys.some(({ key, valueJson, typedJson }) => {
    if (typedJson !== '' || key.startsWith('[')) return true;
    if (format === 'env') return valueJson === '""';
    if (format === 'yaml') return parseKey(key)?.some(isOddNumber) ?? false;
    if (format !== 'ini' || path.endsWith('.ini')) return false;
    if (path.endsWith('/lnd.conf')) return !/^(?:Application Options|(\w+)\.\1)\./i.test(key);
    return /^\[?"?(?:true|yes|on)"?\]?$/i.test(valueJson);
  });
}
