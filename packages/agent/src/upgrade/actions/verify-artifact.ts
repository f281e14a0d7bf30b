import { AgentError } from '../../errors/agent-error.ts';
import type { UpgradeAction } from '../executor/action.ts';
import { knownArtifact, requireWantedChecksum } from './wanted-checksum.ts';

/** Checks the new artifact as far as possible before the node is stopped. */
export const verifyArtifact: UpgradeAction = {
  name: 'verify_artifact',
  timeoutMs: ({ budgets }) => budgets.verifyMs,
  // safe to repeat, and worth it
  isAlreadyDone: async () => false,
  execute: async (params) => {
    const { runtime, artifact, signal } = params;
    await runtime.requireReady();
    const handle = await runtime.findAcquiredArtifact(knownArtifact(params));
    if (handle !== null) return runtime.verifyArtifact(handle, signal);
    if (await runtime.isArtifactInstalled(requireWantedChecksum(params))) return;
    throw new AgentError(
      'artifact_missing',
      `the downloaded ${artifact.name} was removed before it could be verified: try again`,
    );
  },
  // it changed nothing
  compensate: async () => undefined,
};
