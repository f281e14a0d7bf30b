import type { VersioningBehavior, WorkflowDefinitionOptions } from '@temporalio/common';
import { workflowInfo } from '@temporalio/workflow';

/**
 * Sets what a workflow does when a new worker build becomes current, but only on versioned workers. Temporal also
 * accepts the setting from an unversioned worker, and then never dispatches the workflow's activities.
 */
export function onNewBuild(behavior: VersioningBehavior): () => WorkflowDefinitionOptions {
  return () => (workflowInfo().currentDeploymentVersion?.deploymentName ? { versioningBehavior: behavior } : {});
}
