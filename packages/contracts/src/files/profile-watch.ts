import { z } from 'zod';
import { governanceWatchSchema } from './watch-governance.ts';
import { registryWatchSchema, releasesWatchSchema } from './watch-releases.ts';

/** `watch` of profile.yaml: where a chain's upcoming upgrades are looked for. */
export const profileWatchSchema = z.strictObject({
  governance: governanceWatchSchema
    .optional()
    .describe("Reads proposals and the current plan through the chain's own nodes. On by default for Cosmos presets."),
  releases: releasesWatchSchema
    .optional()
    .describe('Follows the GitHub releases of each binary that has `releases.github`. Off if omitted.'),
  registry: registryWatchSchema.optional().describe('Follows the Cosmos chain registry. Off if omitted.'),
  lookups: z
    .boolean()
    .optional()
    .describe(
      'Whether the control plane requests the URLs of drafts, to look up checksums, verify signatures and find the binary in ' +
        'an archive. Default: true if `releases`, `registry` or `trust.drafts` is set.',
    ),
});
