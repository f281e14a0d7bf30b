import type { RolloutOverrides } from '@hoodcloud/contracts/http/policies';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';

/** How long an override from the dashboard lasts. `hoodctl rollout override --for` can set another duration. */
export const OVERRIDE_SECONDS = 4 * 3600;

/** The confirmation text for an override. */
export function overrideConsequence({
  persons,
  agreed,
  nodes,
}: Pick<RolloutOverrides['holding'][number], 'persons' | 'agreed' | 'nodes'>): string {
  const which = nodes === 1 ? '1 node' : `${nodes} nodes`;
  const holds = `The override lasts ${renderDuration(OVERRIDE_SECONDS * 1000)} and applies only to this rollout`;
  if (agreed.length + 1 < persons) return `${holds}. A second person must agree too before ${which} may start.`;
  return `${holds}. ${which} blocked by this rule may start.`;
}
