import { create } from '@bufbuild/protobuf';
import { ArtifactKind, Operation, ReleaseLayout, UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { AGENT_BINARY_NAME, type ShippedAgent, shippedAgentUrl } from '@hoodcloud/domain/release/agent-binary';
import type { AgentOperation } from '@hoodcloud/domain/state/agent-operation';
import type { Db } from '../db/database.ts';
import { insertUnawaited } from './command-store.ts';

/** Within this time the new agent must connect, or the host puts the old one back. */
const START_MS = 90_000;

interface AgentAttempt {
  readonly node_id: string;
  readonly attempt_id: string;
  readonly target: ShippedAgent;
}

/**
 * Queues a command for the agent itself.
 * @returns its ID
 */
export async function commandAgent(tx: Db, attempt: AgentAttempt, operation: AgentOperation): Promise<string> {
  const { node_id, attempt_id, target } = attempt;
  const payload = create(UpgradePayloadSchema, {
    attemptId: attempt_id,
    operation: Operation[operation],
    upgradeId: `agent-${target.version}`,
    binaryName: AGENT_BINARY_NAME,
    targetVersion: target.version,
    artifact: {
      kind: ArtifactKind.FILE,
      layout: ReleaseLayout.FILE,
      url: shippedAgentUrl(target.archive_checksum),
      checksum: target.archive_checksum,
      member: AGENT_BINARY_NAME,
      installedChecksum: target.binary_checksum,
    },
    budgets: { startMs: START_MS },
  });
  return insertUnawaited(tx, node_id, operation, payload, 600_000);
}

/** Removes the finished commands of earlier agent upgrades. */
export async function forgetAgentCommands(tx: Db): Promise<void> {
  await tx.deleteFrom('agent_commands').where('rollout_id', 'is', null).where('ended_at', 'is not', null).execute();
}
