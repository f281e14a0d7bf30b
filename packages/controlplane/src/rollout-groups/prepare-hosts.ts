import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { HOST_SETTINGS } from '@hoodcloud/contracts/http/rollout-groups';
import { hostEligibility, needsNoChange } from '@hoodcloud/domain/node/eligibility';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { PreparedRollout } from '../rollouts/create/prepare-rollout.ts';
import type { PlannedNode } from '../rollouts/create/survey-fleet.ts';
import type { ComponentRequest } from './complete-request.ts';

/** What keeps a component from changing host by host. */
export function hostByHostProblems(
  component: ComponentRequest,
  { draft }: PreparedRollout,
  field: string,
): FieldError[] {
  const problem = (name: string, message: string): FieldError => ({
    code: 'not_host_by_host',
    field: `${field}.${name}`,
    message,
  });
  const problems = Object.keys(component)
    .filter((name) => HOST_SETTINGS.includes(name))
    .map((name) => problem(name, `With host_by_host, ${name} applies to whole hosts: set it on the group.`));
  if (component.binary_name === AGENT_BINARY_NAME) {
    problems.push(problem('binary_name', 'The agent cannot change together with other components: upgrade it first.'));
  }
  if (draft.request.activation !== 'rollout') {
    const message = `Each host swaps ${component.binary_name} by itself at the fork, so it cannot change together with other components: omit host_by_host.`;
    problems.push(problem('activation', message));
  }
  return problems;
}

/** The nodes of a group, each evaluated as a whole. */
export function hostsOf([leader, ...followers]: readonly PreparedRollout[]): PlannedNode[] {
  const others = followers.map(({ nodes }) => new Map(nodes.map(({ id, eligibility }) => [id, eligibility])));
  return (leader?.nodes ?? []).map((node) => ({
    ...node,
    eligibility: hostEligibility(
      node.eligibility,
      others.flatMap((other) => other.get(node.id) ?? []),
    ),
  }));
}

/** Skips a component on the hosts that another component keeps from changing. */
export function onHosts(prepared: PreparedRollout, hosts: readonly PlannedNode[]): PreparedRollout {
  const ofHosts = new Map(hosts.map(({ id, eligibility }) => [id, eligibility]));
  const nodes = prepared.nodes.map((node) =>
    needsNoChange(node.eligibility) ? node : { ...node, eligibility: ofHosts.get(node.id) ?? node.eligibility },
  );
  return { ...prepared, nodes };
}
