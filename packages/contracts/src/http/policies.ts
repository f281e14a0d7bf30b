import { z } from 'zod';
import {
  optionalReason,
  pageQuerySchema,
  pageSchema,
  reasonSchema,
  timestampSchema,
  uuidSchema,
} from '../common/fields.ts';
import {
  disruptionBudgetSchema,
  freezeSchema,
  maintenanceWindowSchema,
  policyNameSchema,
} from '../policies/policy-specs.ts';
import { automaticUpgradeSchema } from './automatic-upgrade-policy.ts';
import { createRolloutSchema } from './rollout-requests.ts';

/** The schema of each kind of policy. */
export const POLICY_SPECS = {
  disruption_budget: disruptionBudgetSchema,
  maintenance_window: maintenanceWindowSchema,
  freeze: freezeSchema,
  automatic_upgrade: automaticUpgradeSchema,
} as const;
export type PolicyKind = keyof typeof POLICY_SPECS;
export type PolicySpec<Kind extends PolicyKind> = z.infer<(typeof POLICY_SPECS)[Kind]>;

/** A stored policy. */
export interface NamedPolicy<Kind extends PolicyKind> {
  readonly name: string;
  readonly spec: PolicySpec<Kind>;
}

const POLICY_KINDS = Object.keys(POLICY_SPECS) as [PolicyKind, ...PolicyKind[]];
const kindSchema = z.enum(POLICY_KINDS);

export const policyNameParamsSchema = z.object({
  name: policyNameSchema.describe('The name of the policy, unique among policies of its kind.'),
});
export const policyListQuerySchema = pageQuerySchema.extend({
  kind: kindSchema.optional().describe('Return only policies of this kind.'),
  managed_by: z.string().max(100).optional().describe('Return only policies that were applied from this source.'),
});

/** The source that manages a policy, such as the name of a repository. */
const managedBySchema = z.string().min(1).max(100);

/** Body of `PUT /policies/{kind}/{name}`: the complete desired policy. */
export function putPolicySchema<Kind extends PolicyKind>(kind: Kind) {
  return z.strictObject({
    spec: POLICY_SPECS[kind].describe('The complete policy. It replaces any existing policy of this kind and name.'),
    managed_by: managedBySchema
      .nullable()
      .default(null)
      .describe(
        'The source that manages the policy, such as a repository name. Null, the default, marks a manual change.',
      ),
    reason: optionalReason,
  });
}
export interface PutPolicyInput {
  readonly spec: unknown;
  readonly managed_by?: string | null;
  readonly reason?: string | undefined;
}

export const policySchema = z
  .object({
    id: uuidSchema.describe('The ID of the policy, which its events use as `subject_id`.'),
    kind: kindSchema.describe('The type of policy, which determines the fields of `spec`.'),
    name: policyNameSchema.describe('The name of the policy, unique among policies of its kind.'),
    spec: z
      .record(z.string(), z.unknown())
      .describe(
        'The policy itself: a DisruptionBudget, MaintenanceWindow, Freeze or AutomaticUpgrade, depending on `kind`.',
      ),
    revision: z.number().int().describe('Increases by one with each change.'),
    managed_by: z
      .string()
      .nullable()
      .describe('The source that last applied the policy, such as a repository name; null after a manual change.'),
    created_by: z.string().describe('The actor who created it, such as `key:ann`.'),
    created_at: timestampSchema.describe('When the policy was created.'),
    updated_by: z.string().describe('The actor who last changed it.'),
    updated_at: timestampSchema.describe('When it was last changed.'),
    covered_nodes: z.number().int().describe('The number of nodes that its scope currently matches.'),
  })
  .meta({ id: 'Policy' });
export type PolicyView = z.infer<typeof policySchema>;
export const policyPageSchema = pageSchema(policySchema);

/** The default and the maximum duration of an override, in seconds. */
export const OVERRIDE_SECONDS = { usual: 4 * 3600, most: 7 * 86_400 } as const;

export const overrideRequestSchema = z
  .strictObject({
    rule: z
      .string()
      .min(1)
      .max(200)
      .describe("The rule to override, as listed in the rollout's overrides, such as `freeze/payout`."),
    reason: z.string().trim().min(1).max(500).describe('Why the rule is overridden. Recorded in the audit log.'),
    expires_in_seconds: z
      .number()
      .int()
      .min(60)
      .max(OVERRIDE_SECONDS.most)
      .default(OVERRIDE_SECONDS.usual)
      .describe('How long the override lasts, in seconds. Default: 14400 (4 hours).'),
  })
  .meta({ id: 'OverrideRequest', examples: [{ rule: 'freeze/payout', reason: 'CVE fix, agreed with the desk' }] });
export type OverrideRequest = z.input<typeof overrideRequestSchema>;

/** One person's request to exempt a rollout from a rule. */
const overrideSchema = z
  .object({
    id: uuidSchema.describe('The ID of the override.'),
    rule: z.string().describe('The overridden rule, such as `freeze/payout`.'),
    actor: z.string().describe('Who requested the override.'),
    reason: z.string().describe('The reason that they gave.'),
    created_at: timestampSchema.describe('When the override was requested.'),
    expires_at: timestampSchema.describe('When the override expires.'),
    expired: z.boolean().describe('Whether `expires_at` has passed.'),
  })
  .meta({ id: 'Override' });

/** The overrides of a rollout, and the rules that block its nodes and can be overridden. */
export const rolloutOverridesSchema = z
  .object({
    items: z.array(overrideSchema).describe('The overrides requested for this rollout, including expired ones.'),
    holding: z
      .array(
        z.object({
          rule: z.string().describe('The name to use in an override request, such as `freeze/payout`.'),
          persons: z.number().int().describe('How many different people must request the override.'),
          agreed: z.array(z.string()).describe('The actors who have requested it so far.'),
          nodes: z.number().int().describe('The number of nodes that the rule blocks.'),
          reason: reasonSchema.describe('Why the rule blocks them.'),
        }),
      )
      .describe('The rules that currently block nodes of the rollout and can be overridden.'),
  })
  .meta({ id: 'RolloutOverrides' });
export type RolloutOverrides = z.infer<typeof rolloutOverridesSchema>;

const document = <Kind extends string, Spec extends z.ZodType>(kind: Kind, spec: Spec) =>
  z.strictObject({
    kind: z.literal(kind).describe('What the document defines, which determines the fields of `spec`.'),
    name: policyNameSchema.describe('Identifies the object among those of its kind.'),
    spec: spec.describe('The desired state of the object.'),
  });

/** One document of `hoodctl apply -f`: a policy, a rollout to be created once, or the expected settings of a chain. */
export const appliedDocumentSchema = z.discriminatedUnion('kind', [
  document('disruption_budget', disruptionBudgetSchema),
  document('maintenance_window', maintenanceWindowSchema),
  document('freeze', freezeSchema),
  document('automatic_upgrade', automaticUpgradeSchema),
  document('rollout', createRolloutSchema.omit({ name: true })),
  document('chain', z.record(z.string(), z.unknown())),
]);
export type AppliedDocument = z.infer<typeof appliedDocumentSchema>;
