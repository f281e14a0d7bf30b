import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { mustRun } from './must-run.ts';
import { provideLibraries } from './release-libraries.ts';

/** The releases whose users and data every later commit must support, oldest first, with their commits. */
const COMMITS = {
  '0.1.0': '76bc46c3fec18735f1d1cf8aae1ca60688f537e5',
  '0.2.0': 'dae5dc06f454142fb24a2565c122ad04d6a1a15f', // its programs call themselves 0.1.0
  '0.3.0': '3040746ad71559f1d8f18de6675247b8d9f86f98',
} as const;

export type Release = keyof typeof COMMITS;
export const RELEASES = Object.keys(COMMITS) as readonly Release[];

export interface ReleaseTree {
  readonly commit: string;
  readonly root: string;
  dispose(): void;
}

/**
 * Extracts the release from git history into a temporary directory, ready to run with its own workspace packages.
 * @throws SetupError when the history lacks the release, or its dependencies cannot be installed
 */
export async function checkOutRelease(release: Release, repository: string = ROOT): Promise<ReleaseTree> {
  const commit = COMMITS[release];
  await requireHistory(release, repository);
  const root = mkdtempSync(join(tmpdir(), 'hoodcloud-release-'));
  const dispose = () => rmSync(root, { recursive: true, force: true });
  try {
    chmodSync(root, 0o755);
    const archive = join(root, 'release.tar');
    await mustRun('git', ['archive', '--output', archive, commit], repository);
    await mustRun('tar', ['-xf', archive], root);
    rmSync(archive);
    await provideLibraries(root, `release-${commit.slice(0, 7)}`);
    return { commit, root, dispose };
  } catch (error) {
    dispose();
    throw error;
  }
}

async function requireHistory(release: Release, repository: string): Promise<void> {
  const commit = COMMITS[release];
  const git = (...args: string[]) => runCollected('git', args, { cwd: repository });
  if ((await git('cat-file', '-e', `${commit}^{tree}`)).code === 0) return;
  const missing = `Release ${release} (commit ${commit.slice(0, 7)}) is not in this git history`;
  const shallow = (await git('rev-parse', '--is-shallow-repository')).stdout.trim() === 'true';
  throw shallow
    ? new SetupError(`${missing}: the clone is shallow.`, 'run `git fetch --unshallow`, or clone with full history.')
    : new SetupError(`${missing}.`, 'run this in a git clone of the project with its full history.');
}
