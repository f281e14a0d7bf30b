import { create } from '@bufbuild/protobuf';
import { LocalKeysSchema } from '@hoodcloud/contracts/wire/agent-v1';
import type { RunIntent } from '@hoodcloud/domain/guards/run-intent';
import { bootId } from '../host/process-table.ts';
import type { KeyWatch } from '../lifecycle/managed-service.ts';
import type { StateFile } from '../lifecycle/state-file.ts';
import type { RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';
import type { SigningFields, SigningWatch } from '../signing/watch/signing-watch.ts';

export interface KeyedComponent {
  readonly signing?: SigningWatch;
  readonly keys?: KeyWatch | undefined;
  readonly intent?: StateFile<RunIntent> | undefined;
}

/**
 * Adds the keys of a node that was started with them, but crashes or loads before it names them. Otherwise nobody would
 * know that a standby has taken over, and a fixed release would start it beside the old validator.
 */
export async function withUnnamedKeys(
  component: KeyedComponent,
  { state }: RuntimeStatus,
  fields: SigningFields = {},
): Promise<SigningFields & { readonly startedWithKeysMsAgo?: bigint }> {
  const [{ signing }, { keys }, intent] = [fields, component, component.intent?.read()];
  // A start at boot is no takeover until it has been checked.
  if (!signing || signing.keys || intent?.state !== 'run' || intent.bootId !== (await bootId())) return fields;
  const ids = await keys?.nextKeys();
  // The processes of a crash loop may be too brief to be seen, and the next one loads what is on the disk.
  if (!ids?.length || (state !== 'waiting_restart' && (await keys?.newKey()))) return fields;
  // The intent of a failed service can return to `run` without any start, when its lock is lifted.
  const startedAtMs = state === 'stopped' ? intent.startedAtMs : Math.max(intent.startedAtMs ?? 0, intent.sinceMs);
  if (startedAtMs === undefined) return fields;
  return {
    ...fields,
    signing: {
      ...signing,
      ...(component.signing?.areKeysDue(ids) && { localKeys: create(LocalKeysSchema, { ids: [...ids] }) }),
    },
    startedWithKeysMsAgo: BigInt(Math.max(0, Math.round(Date.now() - startedAtMs))),
  };
}
