import type { HostChecksView } from '@hoodcloud/contracts/http/host-checks';
import type { Db } from '../../db/database.ts';
import type { PreparedRollout, RolloutSources } from '../../rollouts/create/prepare-rollout.ts';
import { askHosts } from './ask-hosts.ts';
import { type HostDiff, hostDiffs } from './host-diffs.ts';
import { type AnsweredNode, hostChecksView } from './host-findings.ts';

/** Asks the hosts of the nodes that a rollout would upgrade, and returns what the plan shows of their answers. */
export async function checkHosts(
  db: Db,
  sources: RolloutSources,
  prepared: PreparedRollout,
  mayCreate: boolean,
): Promise<{ readonly view: HostChecksView; readonly diffs: readonly HostDiff[] }> {
  const nodes = prepared.nodes.filter(({ eligibility }) => eligibility.kind === 'eligible');
  const answers = await askHosts(db, sources, prepared, nodes, mayCreate);
  const answered = nodes.map(
    ({ id, name }): AnsweredNode => ({
      node: { node_id: id, node_name: name },
      answer: answers.get(id) ?? 'no_answer',
    }),
  );
  const { profile } = await sources.files.chains.profile(prepared.draft.request.chain_profile_id);
  return { view: hostChecksView(answered), diffs: await hostDiffs(db, profile, prepared.draft, answered) };
}
