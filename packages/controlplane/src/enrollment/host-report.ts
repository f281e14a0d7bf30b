import { NodeDeparture, type ReportNodeRequest } from '@hoodcloud/contracts/wire/agent-v1';
import type { Database } from '../db/database.ts';
import { hashAgentSecret } from '../nodes/agent-credentials.ts';
import { updateNode } from '../nodes/update-node.ts';
import { lockEnrollments, nameVersions, type PrepareChain } from './enroll-host.ts';
import { EnrollmentRefusedError, readComponents } from './enroll-request.ts';
import { moveOut } from './move-node.ts';
import { removeNode } from './remove-node.ts';

const ACTOR = 'system:gateway';

export interface ReportAnswer {
  readonly nodeName: string;
  readonly notes: string[];
}

/**
 * Applies what a host says about a node that has joined: that it has other components, or has left the host. The
 * node's credential gives access to that node alone.
 * @throws EnrollmentRefusedError, DomainError `node_busy`, and what `prepareChain` throws
 */
export function applyHostReport(
  db: Database,
  prepareChain: PrepareChain,
  request: ReportNodeRequest,
): Promise<ReportAnswer> {
  return db.transaction().execute(async (tx) => {
    const node = await tx
      .selectFrom('agent_credentials as c')
      .innerJoin('nodes as n', 'n.id', 'c.node_id')
      .select(['n.id', 'n.name', 'n.chain_profile_id', 'n.node_type', 'n.pending_approval', 'c.revoked_at'])
      .where('c.secret_hash', '=', hashAgentSecret(request.credential))
      .executeTakeFirst();
    if (node === undefined) throw new EnrollmentRefusedError("the node's credential is unknown to this control plane");
    const answer = (...notes: string[]): ReportAnswer => ({ nodeName: node.name, notes });
    // The node was removed or lives on another host by now, and its old host must still be able to clean up.
    if (node.revoked_at !== null)
      return answer(`${node.name} no longer belongs to this host, so the fleet is unchanged.`);
    if (request.departure === NodeDeparture.REMOVED) {
      await removeNode(tx, node.id, { actor: ACTOR, reason: 'It was removed from its host.' });
      return answer(`Removed ${node.name} from the fleet. Its history is kept.`);
    }
    if (node.pending_approval) {
      throw new EnrollmentRefusedError(`${node.name} is waiting for approval: hoodctl node approve ${node.name}`);
    }
    if (request.departure === NodeDeparture.MOVED_OUT) {
      await moveOut(tx, node.id, 'host', ACTOR);
      return answer(`To get the line for its new host, run: hoodctl node move ${node.name}`);
    }
    const components = readComponents(request.components);
    const nodeType = request.validates && node.node_type === 'full' ? 'validator' : node.node_type;
    await lockEnrollments(tx);
    const notes = await prepareChain(tx, [{ chainId: node.chain_profile_id, nodeType, components }], ACTOR);
    await nameVersions(tx, node.id, components, ACTOR);
    await updateNode(tx, node.id, { node_type: nodeType }, ACTOR);
    return answer(...notes, ...(nodeType === node.node_type ? [] : [`${node.name} is now a validator.`]));
  });
}
