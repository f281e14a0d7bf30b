import { isSecretVariable, maskLiterals, maskOf } from '@hoodcloud/domain/config/secret-masks';
import { z } from 'zod';

/**
 * One entry of `rollouts.config_changes`. It holds a snapshot of everything that rendering needs, so that editing a
 * chain file does not affect an existing rollout.
 */
export const storedConfigChangeSchema = z.object({
  path: z.string(),
  template: z.string(),
  /** The template's text. */
  text: z.string(),
  /** The chain's variables. */
  variables: z.record(z.string(), z.string()),
  /** The manifest's `overrides`; they win over the chain's and the node's variables. */
  overrides: z.record(z.string(), z.string()),
  /** The chain's `secret_variables`; rollouts of earlier versions of the control plane have none. */
  secret_variables: z.array(z.string()).default([]),
});
export type StoredConfigChange = z.infer<typeof storedConfigChangeSchema>;

/** @throws ZodError when the column does not match the schema */
export function parseConfigChanges(column: unknown): StoredConfigChange[] {
  return z.array(storedConfigChangeSchema).parse(column);
}

/** A config change as every reader may see it: without the template's text, and with secret values masked. */
export function configChangeView({
  path,
  template,
  overrides,
  secret_variables,
}: StoredConfigChange): Pick<StoredConfigChange, 'path' | 'template' | 'overrides'> {
  const masked = Object.entries(overrides).map(([name, value]) => [
    name,
    isSecretVariable(name, secret_variables) ? maskOf(name, false) : maskLiterals(value, null).text,
  ]);
  return { path, template, overrides: Object.fromEntries(masked) };
}
