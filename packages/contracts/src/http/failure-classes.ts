import { z } from 'zod';

const limit = z.number().int().min(0).max(100_000);

/** How many failures of each class a rollout tolerates (`FailureClassLimits` of domain/failure-class.ts). */
export const failureClassesSchema = z
  .strictObject({
    artifact: limit
      .default(0)
      .describe('Failures allowed in which the release could not be downloaded, verified or test-run. Default: 0.'),
    infrastructure: limit
      .default(3)
      .describe(
        'Failures allowed of the agent, disk or network, or by timeout. They do not ' +
          'count toward `failure_threshold` or `max_failures`. Default: 3.',
      ),
    state: limit.default(0).describe('Failed rollbacks allowed. Each needs manual recovery. Default: 0.'),
  })
  .meta({ id: 'FailureClasses' });
