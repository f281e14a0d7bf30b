import { join } from 'node:path';
import type { FileHashes } from '../../host/file-hash.ts';
import { programType } from '../../host/file-type.ts';
import { requireExecutable } from '../artifacts/elf-header.ts';
import { type ArtifactHandle, RuntimeError } from '../contract/runtime-adapter.ts';
import { firstDamaged } from '../tree/copy-tree.ts';
import { readStaged, type StagedRelease } from '../tree/staged-release.ts';

/** @throws RuntimeError `artifact_missing` */
export function requireStaged<Kind extends StagedRelease['kind']>(
  { location }: ArtifactHandle,
  kind: Kind,
): Extract<StagedRelease, { kind: Kind }> {
  const staged = readStaged(location);
  if (staged?.kind === kind) return staged as Extract<StagedRelease, { kind: Kind }>;
  throw new RuntimeError('artifact_missing', `${location} was removed: try the upgrade again`);
}

/**
 * Reads every staged file again, and checks that the host can run the programs.
 * @throws RuntimeError `checksum_mismatch`, `wrong_platform`, `not_executable`
 */
export async function verifyStaged(
  tree: string,
  staged: StagedRelease,
  hashes: FileHashes,
  signal: AbortSignal,
): Promise<void> {
  const damaged = await firstDamaged(tree, staged.entries, hashes, signal);
  if (damaged !== null) {
    throw new RuntimeError(
      'checksum_mismatch',
      `${damaged} differs from what was downloaded: the disk is faulty or the file was modified`,
    );
  }
  const binary = join(tree, staged.binary);
  // A start script is checked by its trial run.
  if ((await programType(binary)) !== 'script') await requireExecutable(binary);
  if (staged.kind !== 'tree' || staged.layout !== 'files' || staged.rollback !== null) return;
  for (const entry of staged.entries) {
    const path = join(tree, entry.path);
    if (entry.type !== 'file' || !entry.executable || (await programType(path)) !== 'elf') continue;
    await requireExecutable(path).catch((error: unknown) => {
      throw error instanceof RuntimeError
        ? new RuntimeError(error.code, `${join(staged.root, entry.path)}: ${error.message}`)
        : error;
    });
  }
}
