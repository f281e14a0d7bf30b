// The entry point of the workflow bundle. Temporal treats every export of this file as a workflow.
export { RolloutGroupWorkflow } from './rollout-group-workflow.ts';
export { RolloutWorkflow } from './rollout-workflow.ts';
export { UpgradeNodeWorkflow } from './upgrade-node-workflow.ts';
