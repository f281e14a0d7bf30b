import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadWorkflowBundle, type WorkflowBundle } from '@hoodcloud/controlplane/temporal/workflow-bundle';

/** The bundle of the current workflow code. Building it takes seconds, so all test processes share one cache. */
export function cachedWorkflowBundle(): Promise<WorkflowBundle> {
  return loadWorkflowBundle(join(tmpdir(), `hoodcloud-workflows-${process.getuid?.() ?? 0}`));
}
