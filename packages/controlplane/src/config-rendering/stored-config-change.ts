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
