import { namesText } from '@hoodcloud/contracts/http/plan-text';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { VALIDATOR } from '@hoodcloud/domain/node/node-types';
import { haltingShare, hasRoom, shareText, staysBelow } from '@hoodcloud/domain/policy/quorum-facts';
import { powerShares } from '../rollouts/create/power-shares.ts';
import type { PreparedRollout } from '../rollouts/create/prepare-rollout.ts';
import { releaseSpecOf } from '../rollouts/release/release-spec.ts';

/** Which restarts cost the chain its quorum, which ones the quorum guard delays, and which ones it cannot judge. */
export function quorumWarnings(
  { draft, nodes, power: quorum }: PreparedRollout,
  batches: RolloutPlanView['batches'],
): string[] {
  const { request, upgrade } = draft;
  const isFork = upgrade.fork !== undefined;
  // A fork halts every node anyway. Only setting a halt height restarts one beforehand.
  if (quorum === null || (isFork && releaseSpecOf(upgrade).halt_config === undefined)) return [];
  const { chain, total, limit, onlyWarns, byDefault } = quorum;
  const voters = nodes.flatMap(({ id, name, eligibility, scoped }) => {
    const voter = quorum.voters.get(id);
    if (eligibility.kind !== 'eligible' || voter === undefined || voter.isHalted) return [];
    const votes = voter.power ?? (byDefault ? [VALIDATOR] : quorum.nodeTypes).includes(scoped.nodeType);
    return votes ? [{ ...voter, id, name }] : [];
  });
  if (voters.length === 0) return [];

  const found: string[] = [];
  const warn = (some: typeof voters, sentence: (names: string) => string): void => {
    if (some.length > 0) found.push(sentence(namesText(some.map(({ name }) => name))));
  };
  const override = `To accept the risk, run \`hoodctl rollout override ROLLOUT quorum/${chain}\`.`;
  if (onlyWarns) {
    found.push(`The quorum guard is off for ${chain}. To turn it on, add \`quorum: {}\` to the chain's profile.yaml.`);
  }
  warn(
    voters.filter(({ power }) => power === null),
    (names) =>
      `The voting power of ${names} is unknown, so the quorum guard ${byDefault ? 'does not cover such a node. Check that it is synced, and that its agent is up to date.' : `does not let such a node stop. ${override}`}`,
  );
  if (total === null) return found;

  const large = voters.filter(({ power }) => power && !staysBelow(power, total, limit));
  const needed = large.filter(({ power }) => power && !staysBelow(power, total, haltingShare(limit)));
  const alone = onlyWarns ? '' : ' Such a node restarts while no other validator of yours does.';
  warn(
    needed,
    (names) => `${chain} makes no blocks while a validator that its quorum needs restarts: ${names}.${alone}`,
  );
  warn(
    large.filter((one) => !needed.includes(one)),
    (names) => `The voting power of ${names} alone reaches the quorum limit.${alone}`,
  );
  const offline = `${shareText(quorum.down + quorum.others, total)} of the voting power of ${chain} is offline`;
  warn(
    voters.filter(
      ({ power, isCounted }) => power && !isCounted && !hasRoom(quorum, { power, added: power, isAlone: true }),
    ),
    (names) =>
      onlyWarns
        ? `${offline}, so stopping ${names} would halt the chain.`
        : `${offline}, so the quorum guard delays ${names}. ${override}`,
  );

  const ids = new Set(voters.map(({ id }) => id));
  const shared = batches.filter((batch) => batch.nodes.filter(({ node_id }) => ids.has(node_id)).length > 1);
  const then = onlyWarns ? 'the chain may halt' : 'the quorum guard will delay some of its nodes';
  for (const share of isFork ? [] : powerShares(quorum, request, shared)) {
    if (staysBelow(BigInt(share.down), BigInt(share.total), limit)) continue;
    found.push(
      `Batch ${share.batch_index + 1} is ${Math.ceil((100 * share.down) / share.total)} % of the voting power: ${then}.`,
    );
  }
  return found;
}
