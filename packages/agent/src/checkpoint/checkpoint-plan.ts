import { constants } from 'node:fs';
import { copyFile, type FileHandle, open, stat, statfs } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import type { CheckpointMethod } from '@hoodcloud/domain/plan/checkpoint-policy';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { AgentError, errnoOf } from '../errors/agent-error.ts';
import { namesInFolder } from '../host/read-if-there.ts';
import { isWithin, resolveLinks } from '../host/resolve-links.ts';
import { databaseBehindLink, databaseOutside, filesBeingWritten, writersOfData } from './open-files.ts';
import { lstatIfThere } from './pinned-directory.ts';
import { isQuiet } from './saved-tree.ts';
import { AUTOBAHN_VOTES, type Scope } from './scope.ts';
import { type DataFile, filesOf, type Survey, surveyData } from './survey.ts';

/** What agent.yaml says about one component's checkpoints. */
export interface CheckpointSettings {
  /** Holds the records. */
  readonly stateDir: string;
  readonly dataDir: string;
  readonly paths?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
  /** Binaries, and the directories of releases and of the agent. */
  readonly programPaths?: readonly string[];
  readonly configRoots?: readonly string[];
  readonly otherDataDirs?: readonly string[];
  readonly keepNames?: readonly string[];
  readonly keepHours?: number | undefined;
  readonly minFreeGb?: number | undefined;
  readonly neverSigns?: boolean | undefined;
}

/** What an upgrade asks for. */
export interface CheckpointRequest {
  readonly paths: readonly string[];
  readonly exclude: readonly string[];
  readonly signsInDatabase: boolean;
  /** The longest that copying may be expected to take, once before the stop and once after it. */
  readonly timeoutMs: number;
  /** What the new release needs free in the data directory. */
  readonly migrationBytes?: number | undefined;
  /** The configs that the upgrade writes. Its backup restores them. */
  readonly configPaths: readonly string[];
  readonly mainPid: number | null;
  /** The checksum of the release that wrote the data. */
  readonly release: string | null;
}

export interface CheckpointPlan {
  readonly scope: Scope;
  readonly release: string | null;
  readonly survey: Survey;
  /** The roots of the volumes that have reflinks. */
  readonly cloning: readonly string[];
  readonly method: CheckpointMethod;
  readonly sizeBytes: number;
  readonly copiedBytes: number;
  readonly downtimeMs: number;
  /** The processes that write to the data, all of which the stop must end. */
  readonly writers: readonly number[];
}

/** The estimates assume a modest cloud disk. */
const COPIED_BYTES_PER_MS = 100_000;
const SURVEYED_FILES_PER_MS = 100;
const GB = 2 ** 30;
const O_TMPFILE = 0o20000000 | constants.O_DIRECTORY;
/** Without a list of paths, these are taken for the operator's own. */
const USUAL_CONFIGS = ['config', 'config.*', '*.conf', '*.env', '*compose*.y*ml', '.ssh', '.gnupg'];

/** Decides how the data would be saved. Changes nothing. @throws AgentError that says why it cannot be */
export async function planCheckpoint(
  settings: CheckpointSettings,
  request: CheckpointRequest,
  signal: AbortSignal,
  mayClone = true,
): Promise<CheckpointPlan> {
  await requireSeparateSigningState(settings, request);
  const scope = scopeOf(settings, request);
  const survey = await surveyData(scope, signal);
  const files = survey.volumes.flatMap(filesOf);
  if (files.length === 0)
    refuse(`no chain data was found in ${scope.dataDir}; name it in checkpoint.paths of agent.yaml`);
  const votes = survey.keys.find((path) => AUTOBAHN_VOTES.test(basename(path)));
  if (votes) refuse(`${dirname(votes)} holds this validator's votes; list it in checkpoint.exclude of agent.yaml`);
  const written = await filesBeingWritten();
  const outside = request.mainPid === null ? null : await databaseOutside(written, request.mainPid, scope, survey);
  const missed = outside?.path ?? databaseBehindLink(written, survey);
  if (missed)
    refuse(`the node also has a database in ${dirname(missed)}; list all its data in checkpoint.paths of agent.yaml`);
  const cloning: string[] = [];
  for (const { root } of survey.volumes) if (mayClone && (await hasReflinks(root))) cloning.push(root);
  const unshared = survey.volumes.filter(({ root }) => !cloning.includes(root)).flatMap(filesOf);
  const copied = unshared.filter(({ isSealed }) => !isSealed);
  const [copiedBytes, busyBytes] = [bytesOf(copied), bytesOf(copied.filter((file) => !isQuiet(file)))];
  if (Math.max(busyBytes, copiedBytes - busyBytes) / COPIED_BYTES_PER_MS > request.timeoutMs) {
    refuse(
      `${bytesText(copiedBytes)} would have to be copied, which takes more than ${request.timeoutMs / 1000} s; raise budgets.checkpoint_seconds in runtime.yaml, or use a file system with reflinks`,
    );
  }
  await requireSpace(settings, request, survey, cloning);
  const withoutReflinks = unshared.some(({ isTable }) => isTable) ? 'hard_links' : 'copy';
  return {
    release: request.release,
    scope,
    survey,
    cloning,
    method: unshared.length === 0 ? 'reflinks' : withoutReflinks,
    sizeBytes: bytesOf(files),
    copiedBytes,
    downtimeMs: files.length / SURVEYED_FILES_PER_MS + busyBytes / COPIED_BYTES_PER_MS,
    writers: [...new Set(writersOfData(written, survey).map(({ pid }) => pid))],
  };
}

/** The free bytes above the floor that checkpoints leave to the node; negative below it. */
export async function spareBytes({ minFreeGb }: CheckpointSettings, root: string): Promise<number> {
  const { bavail, blocks, bsize } = await statfs(root);
  return bavail * bsize - (minFreeGb === undefined ? Math.min(0.05 * blocks * bsize, 20 * GB) : minFreeGb * GB);
}

/** Holes do not count. */
export function bytesOf(files: readonly DataFile[]): number {
  return files.reduce((sum, { size, blocks }) => sum + Math.min(size, blocks * 512), 0);
}

function scopeOf(settings: CheckpointSettings, request: CheckpointRequest): Scope {
  const { dataDir, programPaths = [], configRoots = [], otherDataDirs = [], keepNames = [] } = settings;
  const scope: Scope = {
    dataDir,
    paths: settings.paths ?? request.paths,
    exclude: [...request.exclude, ...(settings.exclude ?? [])],
    livePaths: [...programPaths, ...otherDataDirs, ...request.configPaths],
    liveNames: keepNames,
    savesInnerLinks: true,
  };
  if (scope.paths.length > 0) return scope;
  const home = resolveLinks(dataDir);
  if (otherDataDirs.some((other) => resolveLinks(other) === home)) {
    refuse(`another component shares ${dataDir}; name this one's data in checkpoint.paths of agent.yaml`);
  }
  // A release is more than its binary, and its neighbors are other releases.
  const topOf = (root: string, path: string): string[] =>
    path !== root && isWithin(root, path) ? relative(root, path).split('/').slice(0, 1) : [];
  const releases = programPaths.flatMap((path) => [...topOf(dataDir, path), ...topOf(home, resolveLinks(path))]);
  return {
    ...scope,
    exclude: [...scope.exclude, ...USUAL_CONFIGS, ...releases],
    livePaths: [...scope.livePaths, ...configRoots],
  };
}

/** NEAR and Substrate validators are also recognized without a preset, by their keys. */
async function requireSeparateSigningState(
  { dataDir, neverSigns }: CheckpointSettings,
  request: CheckpointRequest,
): Promise<void> {
  const why = 'keeps its signing state inside the chain database, so a restore could make it sign twice';
  const chains = await namesInFolder(join(dataDir, 'chains'));
  const sessionKeys = await Promise.all(
    chains.map((chain) => namesInFolder(join(dataDir, 'chains', chain, 'keystore'))),
  );
  const isNear = [dataDir, dirname(dataDir)].some(
    (home) => lstatIfThere(join(home, 'validator_key.json')) && lstatIfThere(join(home, 'config.json')),
  );
  if (isNear || sessionKeys.flat().length > 0) refuse(`this validator ${why}`);
  if (request.signsInDatabase && !neverSigns) {
    refuse(`a validator of this client ${why}; if this node is not one, set checkpoint.never_signs in agent.yaml`);
  }
}

async function requireSpace(
  settings: CheckpointSettings,
  { migrationBytes = 0 }: CheckpointRequest,
  { volumes }: Survey,
  cloning: readonly string[],
): Promise<void> {
  const byDevice = new Map<number | undefined, number>();
  for (const volume of volumes.filter((one) => filesOf(one).length > 0)) {
    const device = volume.directories[0]?.stats.dev;
    const own = cloning.includes(volume.root) ? 0 : bytesOf(filesOf(volume).filter(({ isSealed }) => !isSealed));
    const needed = own + (byDevice.get(device) ?? 0);
    byDevice.set(device, needed);
    const lacking = Math.ceil(needed - (await spareBytes(settings, volume.root)));
    if (lacking <= 0) continue;
    throw new AgentError(
      'disk_full',
      `${volume.root} needs ${bytesText(lacking)} more free space; free some, or lower checkpoint.min_free_gb in agent.yaml`,
    );
  }
  const { bavail, bsize } = await statfs(settings.dataDir);
  const lacking = (byDevice.get((await stat(settings.dataDir)).dev) ?? 0) + migrationBytes - bavail * bsize;
  if (lacking <= 0) return;
  throw new AgentError(
    'disk_full',
    `${settings.dataDir} needs ${bytesText(lacking)} more free space for both the checkpoint and the migration`,
  );
}

/** Tries it with two files that have no name, so that a plan leaves no trace. */
async function hasReflinks(directory: string): Promise<boolean> {
  const files: FileHandle[] = [];
  const unnamed = async (): Promise<string> => {
    const file = await open(directory, O_TMPFILE | constants.O_RDWR, 0o600);
    files.push(file);
    return `/proc/self/fd/${file.fd}`;
  };
  try {
    await copyFile(await unnamed(), await unnamed(), constants.COPYFILE_FICLONE_FORCE);
    return true;
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return false;
  } finally {
    await Promise.all(files.map((file) => file.close()));
  }
}

function refuse(why: string): never {
  throw new AgentError('no_checkpoint', why);
}
