import { z } from 'zod';
import { signaturesSchema } from './signatures.ts';
import { vendorHooksSchema } from './vendor-hook.ts';

const timeout = z.number().int().positive().optional();

/** How a new binary is test-run before its node is stopped. */
const dryStartSchema = z.strictObject({
  args: z.array(z.string().max(200)).max(16).describe('Arguments for the new binary, which must exit with code 0.'),
  timeout_seconds: z.number().positive().max(60).default(10).describe('Timeout of the dry start, in seconds.'),
});

/** `{ConfigDir}/{chain_profile_id}/runtime.yaml`: how a chain's nodes are run and how long each step may take. */
export const chainRuntimeSchema = z.strictObject({
  runtime: z
    .strictObject({
      type: z
        .enum(['systemd', 'docker', 'process', 'kubernetes'])
        .describe(
          "What manages a node: a systemd unit, a Docker container, the agent's process supervisor or a StatefulSet.",
        ),
    })
    .optional()
    .describe('The only runtime whose nodes are upgraded. Omit it if the nodes have different ones.'),
  budgets: z
    .strictObject({
      backup_seconds: timeout.describe(
        'Seconds that backing up the current version and configs may go without progress. Default: 60.',
      ),
      acquire_seconds: timeout.describe(
        'Timeout for downloading the artifact, in seconds. Default: 300, unless the preset sets it.',
      ),
      verify_seconds: timeout.describe('Seconds that verifying the artifact may go without progress. Default: 30.'),
      stop_seconds: timeout.describe(
        'Timeout for stopping the node, in seconds. Default: 60, unless the preset sets it.',
      ),
      checkpoint_seconds: timeout.describe(
        'How long copying files into a checkpoint of the chain data may be expected to take, in seconds: once before the stop and once after it. A copy that has begun fails only after this long without progress. Default: 60.',
      ),
      install_seconds: timeout.describe('Seconds that installing the artifact may go without progress. Default: 30.'),
      configs_seconds: timeout.describe('Seconds that writing the config files may go without progress. Default: 30.'),
      reload_seconds: timeout.describe(
        'Seconds that reloading the service manager may go without progress. Default: 10.',
      ),
      start_seconds: timeout.describe(
        'Timeout for starting the node, in seconds. Default: 30, unless the preset sets it.',
      ),
      tolerated_restarts: z
        .number()
        .int()
        .min(0)
        .max(1000)
        .optional()
        .describe(
          'Restarts allowed within `start_seconds`, for nodes that exit until it is safe ' +
            "to sign. CometBFT's `double_sign_check_height` needs none. Default: 0.",
        ),
    })
    .default({})
    .describe('Timeouts of the steps of an upgrade, and the number of restarts that a start tolerates.'),
  show_config_drift: z
    .enum(['lines', 'diff'])
    .default('lines')
    .describe(
      'What agents report about a config file that was edited on the host: ' +
        'the line numbers, or the diff, which may contain secrets.',
    ),
  dry_start: dryStartSchema
    .optional()
    .describe(
      'How a new binary is test-run before the node is stopped. By default it is asked for its version, which ' +
        'must succeed only for an armed Cosmos SDK fork outside containers. Kubernetes pods get no test run.',
    ),
  signatures: signaturesSchema
    .optional()
    .describe('Signature requirements for artifacts. If omitted, the chain requires no signature.'),
  hooks: vendorHooksSchema.describe("Commands that run on the host during this chain's upgrades. Pods refuse them."),
  binaries: z
    .record(
      z.string().min(1),
      z.strictObject({
        dry_start: dryStartSchema.optional().describe("Replaces the chain's `dry_start` for this component."),
        signatures: signaturesSchema.optional().describe("Replaces the chain's `signatures` for this component."),
        hooks: vendorHooksSchema.describe("Hooks for this component. They run after the chain's hooks."),
      }),
    )
    .default({})
    .describe('Settings for individual components, keyed by binary name.'),
});
export type ChainRuntime = z.infer<typeof chainRuntimeSchema>;
