import type { PolicyScope } from '@hoodcloud/domain/policy/policy-scope';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { weeklyWindowText } from '@hoodcloud/domain/time/weekly-window';
import type { DisruptionBudget, Freeze, MaintenanceWindow } from '../policies/policy-specs.ts';
import type { AutomaticUpgrade } from './automatic-upgrade-policy.ts';
import type { PolicyView, RolloutOverrides } from './policies.ts';

type PolicyContent = Pick<PolicyView, 'kind' | 'spec'>;

/** A policy as a sentence, e.g. `At most 1 of validator nodes may be unavailable at once, per zone.` */
export function policyText({ kind, spec }: PolicyContent): string {
  if (kind === 'disruption_budget') return budgetText(spec as DisruptionBudget);
  if (kind === 'automatic_upgrade') return automaticText(spec as AutomaticUpgrade);
  if (kind === 'maintenance_window') {
    const window = spec as MaintenanceWindow;
    return `${capital(scopeText(window.scope, 'all nodes'))} may start upgrading only ${weeklyWindowText(window)}.`;
  }
  const { scope, from, to, reason } = spec as Freeze;
  return `No upgrade starts on ${scopeText(scope, 'any node')} from ${from} to ${to}: ${reason}`;
}

function budgetText({ scope, per, max_unavailable: most }: DisruptionBudget): string {
  const each = per === undefined ? '' : `, per ${per}`;
  const rounded = typeof most === 'string' ? ' (rounded down, never below 1)' : '';
  return `At most ${most}${rounded} of ${scopeText(scope, 'all nodes')} may be unavailable at once${each}.`;
}

function automaticText({ scope, components, releases, forks }: AutomaticUpgrade): string {
  const what = [releases && releasesText(releases), forks && 'passed upgrade proposals are staged'].filter(Boolean);
  const only = components ? `${components.join(' and ')} on ` : '';
  return `Automatic for ${only}${scopeText(scope, 'all nodes')}: ${what.join('; ')}.`;
}

function releasesText({ up_to, cooldown, after, rollout }: NonNullable<AutomaticUpgrade['releases']>): string {
  const waits = [`a cooldown of ${cooldown}`, ...after.map(({ chain, soak }) => `${soak} on ${chain}`)];
  const parts = [
    `signed ${up_to === 'patch' ? 'patch' : 'patch and minor'} releases start after ${waits.join(' and ')}`,
    rollout.strategy === 'canary' && 'canary first',
    rollout.windows && `only ${rollout.windows.map(weeklyWindowText).join(' or ')}`,
  ];
  return parts.filter(Boolean).join(', ');
}

/** `validator nodes of gaia or noble with zone eu or us`; returns `whole` for a scope that matches every node. */
function scopeText({ chains, node_types: types, labels = {} }: PolicyScope, whole: string): string {
  const pairs = Object.entries(labels).map(([label, values]) => `${label} ${[values].flat().join(' or ')}`);
  if (!chains && !types && pairs.length === 0) return whole;
  const parts = [types?.join(' or '), 'nodes', chains && `of ${chains.join(' or ')}`];
  return [...parts, pairs.length > 0 && `with ${pairs.join(' and ')}`].filter(Boolean).join(' ');
}

const capital = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

/** Whether a freeze is active (`stands`), is the next to start, starts later, or is over. */
export type FreezeState = 'stands' | 'next' | 'later' | 'over';

/**
 * The state of a freeze, relative to the other freezes in `all`.
 * @returns null for a policy of another kind
 */
export function freezeState(policy: PolicyContent, all: readonly PolicyContent[], now: Date): FreezeState | null {
  if (policy.kind !== 'freeze') return null;
  const { from, to } = policy.spec as Freeze;
  if (Date.parse(to) <= now.getTime()) return 'over';
  if (Date.parse(from) <= now.getTime()) return 'stands';
  const begins = all.flatMap(({ kind, spec }) => (kind === 'freeze' ? [Date.parse((spec as Freeze).from)] : []));
  const first = Math.min(...begins.filter((at) => now.getTime() < at));
  return Date.parse(from) === first ? 'next' : 'later';
}

/** `frozen now, 3 h left`, `next freeze, in 2 d`, `begins in 9 d`, `over`; null for a policy of another kind. */
export function freezeStateText(policy: PolicyContent, all: readonly PolicyContent[], now: Date): string | null {
  const { from, to } = policy.spec as Freeze;
  const until = (at: string) => renderDuration(Date.parse(at) - now.getTime());
  switch (freezeState(policy, all, now)) {
    case 'stands':
      return `frozen now, ${until(to)} left`;
    case 'next':
      return `next freeze, in ${until(from)}`;
    case 'later':
      return `begins in ${until(from)}`;
    case 'over':
      return 'over';
    case null:
      return null;
  }
}

/** The source that manages a policy. */
export function managedByText({ managed_by: source }: Pick<PolicyView, 'managed_by'>): string {
  return source ?? 'manual';
}

/** How many people have agreed to override a rule, e.g. `1 of 2 people agreed (key:ann)`. */
export function agreedText({
  persons,
  agreed,
}: Pick<RolloutOverrides['holding'][number], 'persons' | 'agreed'>): string {
  const who = agreed.length > 0 ? ` (${agreed.join(', ')})` : '';
  return persons === 1 && agreed.length === 0
    ? 'one person can override it'
    : `${agreed.length} of ${persons} people agreed${who}`;
}

/** How long an override lasts. */
export function overrideText({
  expired,
  expires_at: at,
}: Pick<RolloutOverrides['items'][number], 'expired' | 'expires_at'>) {
  return expired ? 'expired' : `until ${at}`;
}
