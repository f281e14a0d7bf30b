/** A rule that operators may override for one rollout. */
export interface OverridableRule {
  /** Kind and name, such as `freeze/payout`; what an override names. */
  readonly name: string;
  /** How many different people must override it. */
  readonly persons: 1 | 2;
}

/** One person's override of a rule for one rollout, valid until it expires. */
export interface RuleOverride {
  /** `OverridableRule.name`. */
  readonly rule: string;
  readonly actor: string;
  readonly reason: string;
  /** Epoch milliseconds. */
  readonly createdAt: number;
  readonly expiresAt: number;
}

/** Whether enough different people have an unexpired override for the rule. */
export function isOverridden(rule: OverridableRule, overrides: readonly RuleOverride[], now: number): boolean {
  const standing = overrides.filter((one) => one.rule === rule.name && now < one.expiresAt);
  return new Set(standing.map(({ actor }) => actor)).size >= rule.persons;
}
