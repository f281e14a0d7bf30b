import { checkedBackup } from '../../upgrade/actions/action-list.ts';
import { acquireArtifact, installArtifact, verifyArtifact } from '../../upgrade/actions/artifact-actions.ts';
import { startNode, stopNode } from '../../upgrade/actions/stop-and-start.ts';
import { reloadDaemon, writeConfigs } from '../../upgrade/actions/write-configs.ts';
import type { UpgradeAction } from '../../upgrade/executor/action.ts';

/** The eight primitives alone (spec "Action Primitives"), for tests that keep no record. */
export const UPGRADE_ACTIONS: readonly UpgradeAction[] = [
  checkedBackup,
  acquireArtifact,
  verifyArtifact,
  stopNode,
  installArtifact,
  writeConfigs,
  reloadDaemon,
  startNode,
];
