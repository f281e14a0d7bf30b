import { create } from '@bufbuild/protobuf';
import { type RotationReport, SyncVerdictSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { judgeSync } from '@hoodcloud/domain/node/rotation';
import type { Db } from '../../db/database.ts';
import { loadSyncFacts, storeRotations } from '../../nodes/node-rotations.ts';
import type { StreamRegistry } from '../sessions/stream-registry.ts';

export interface RotationHeartbeat {
  readonly nodeId: string;
  readonly sessionId: string;
  readonly rotation: RotationReport;
}

/** Records which nodes have traffic, and tells their agents whether they have caught up. @param heartbeats stored, oldest first */
export async function sendSyncVerdicts(
  db: Db,
  streams: StreamRegistry,
  heartbeats: readonly RotationHeartbeat[],
): Promise<void> {
  const latest = new Map(heartbeats.map((one) => [one.nodeId, one]));
  await storeRotations(
    db,
    [...latest.values()].map(({ nodeId, rotation }) => ({ nodeId, ...rotation })),
  );
  const factsByNode = await loadSyncFacts(db, [...latest.keys()]);
  for (const { nodeId, sessionId, rotation } of latest.values()) {
    const facts = factsByNode.get(nodeId);
    const verdict = facts && judgeSync(facts);
    if (!facts || !verdict) continue;
    const blockIntervalMs = Math.min(Math.round(facts.blockIntervalMs ?? 0), 2 ** 32 - 1);
    streams.ofSession(nodeId, sessionId)?.send({
      case: 'syncVerdict',
      value: create(SyncVerdictSchema, { ...verdict, processes: rotation.processes, blockIntervalMs }),
    });
  }
}
