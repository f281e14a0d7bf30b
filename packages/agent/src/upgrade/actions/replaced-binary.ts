import { applies } from '@hoodcloud/domain/guards/guard-table';
import { AgentError } from '../../errors/agent-error.ts';
import type { RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import { deletedMappings } from '../../runtime/service/running-release.ts';
import type { ActionParams } from '../executor/action.ts';

type Check = Pick<ActionParams, 'runtime' | 'artifact' | 'before' | 'purpose'>;

/**
 * A backup copies what is installed, so an undo returns to the running release only if that is the same. A container
 * needs no check, because its backup follows the ID of its image and not a tag.
 * @returns a note for the plan, where the purpose must go on regardless
 * @throws AgentError `binary_replaced`
 */
export async function checkRunsInstalled(check: Check): Promise<string[]> {
  const { runtime, artifact, before, purpose } = check;
  if (runtime.artifactKind !== 'file' || before.runningChecksum === null) return [];
  const isReplaced = before.runningChecksum !== before.installedChecksum;
  if (!isReplaced && artifact.files === undefined) return [];
  const status = await runtime.status();
  const problem = isReplaced ? replacedBinary(check, status) : replacedLibrary(check, status);
  if (problem === null) return [];
  if (applies('running_release', purpose)) throw new AgentError('binary_replaced', problem);
  return [problem];
}

/**
 * A download, a hook or a duty may lie between the backup and the stop. An install that somebody else has made by then
 * would not be undone.
 * @throws AgentError `binary_replaced`
 */
export async function requireStillInstalled(check: Check): Promise<void> {
  const { runtime, before, purpose } = check;
  if (runtime.artifactKind !== 'file' || before.runningChecksum === null || !applies('running_release', purpose))
    return;
  const status = await runtime.status();
  if (status.runningChecksum === before.runningChecksum && status.installedChecksum !== before.installedChecksum)
    throw new AgentError('binary_replaced', replacedBinary(check, status));
}

function replacedBinary({ runtime }: Check, { nodeProcess }: RuntimeStatus): string {
  const copy = nodeProcess ? ` (a single binary can be copied from /proc/${nodeProcess.pid}/exe)` : '';
  return `${runtime.serviceName()} does not run what is installed at its install_path, as after "make install", so no backup can hold the running release. Put back the running release's file, symlink or package${copy}, or restart the node yourself if the installed one should run`;
}

/** A library is part of the installed checksum only once the agent has installed it. */
function replacedLibrary({ runtime, artifact }: Check, { nodeProcess }: RuntimeStatus): string | null {
  const deleted = nodeProcess ? deletedMappings(nodeProcess.pid) : [];
  const path = runtime.listedPaths?.(artifact).find((listed) => deleted.includes(listed));
  if (path === undefined) return null;
  return `${path} was replaced after ${runtime.serviceName()} had loaded it, so no backup can hold the running release. Put back the library of the running release, then restart the node yourself`;
}
