import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fromJson, type JsonValue, toJson } from '@bufbuild/protobuf';
import { type MetricsWanted, MetricsWantedSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { replaceFile } from '../host/atomic-file.ts';
import type { PutBack } from '../upgrade/attempt/draining.ts';

/** What a restarted agent needs in order to answer as before, even without the control plane. */
export interface SavedReadiness {
  /** The processes that had traffic; null if the node had none. */
  readonly serving: string | null;
  readonly isReturning: boolean;
  readonly wanted: readonly MetricsWanted[];
  readonly blockIntervalMs: number;
  /** The hooks that put the node back once it has caught up, in order. */
  readonly deferred: readonly PutBack[];
}

const NAME = 'readiness.json';

export async function readReadiness(stateDir: string): Promise<SavedReadiness> {
  try {
    const saved = JSON.parse(await readFile(join(stateDir, NAME), 'utf8')) as Omit<SavedReadiness, 'wanted'> & {
      wanted: JsonValue[];
    };
    return {
      ...saved,
      deferred: saved.deferred ?? [], // 0.3.0 wrote none
      wanted: saved.wanted.map((one) => fromJson(MetricsWantedSchema, one, { ignoreUnknownFields: true })),
    };
  } catch {
    // Missing or damaged: the node is judged again, as after its start.
    return { serving: null, isReturning: false, wanted: [], blockIntervalMs: 0, deferred: [] };
  }
}

export async function writeReadiness(stateDir: string, saved: SavedReadiness): Promise<void> {
  const path = join(stateDir, NAME);
  try {
    await replaceFile(
      path,
      JSON.stringify({ ...saved, wanted: saved.wanted.map((one) => toJson(MetricsWantedSchema, one)) }),
    );
  } catch (error) {
    await rm(path, { force: true }); // works on a full disk, and the old content may call a drained node ready
    throw error;
  }
}
