import { checksumGiven, imageChecksumPrefixed, imagePinned } from './artifact-rules.ts';
import { orderMakesSense } from './order-rules.ts';
import { numbersMakeSense } from './range-rules.ts';
import type { RolloutRuleInput } from './rollout-rule-input.ts';
import { breakingIsGuarded, chainIsFree, manifestHashed, versionChanges } from './version-rules.ts';
import type { Violation } from './violation.ts';

export type { RolloutRuleInput } from './rollout-rule-input.ts';
export type { RuleId, Violation } from './violation.ts';

/** The rules of one rollout, in the specification's order; those of a group are in `rollout-rules/group-rules.ts`. */
const RULES = [
  checksumGiven,
  imageChecksumPrefixed,
  imagePinned,
  versionChanges,
  chainIsFree,
  manifestHashed,
  breakingIsGuarded,
  numbersMakeSense,
  orderMakesSense,
];

/** Every rule that the rollout breaks, in the order of the rules; empty when it may be created. */
export function checkRolloutRules(input: RolloutRuleInput): Violation[] {
  return RULES.flatMap((rule) => rule(input));
}
