import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';

const run = promisify(execFile);
/** A program that the Go proxy serves as source, or whose sources are in this repository. */
export interface GoProgram {
  /** Its name for people, and what the cached files are called after. */
  readonly name: string;
  /** The package that `go install` builds; the last part of its path names the executable. */
  readonly module: string;
  /** How long one build takes on two cores with a cold Go cache. */
  readonly buildSeconds: number;
  /** The argument that makes it print its version, if not `version`. */
  readonly versionArgument?: string;
  /** It links C code, so the build needs a C compiler. */
  readonly needsCgo?: true;
  /** Its `GOEXPERIMENT`, if it does not run with the defaults of today's Go. */
  readonly experiment?: string;
  /** Set for a program of this repository. Its releases differ only in their link flags. */
  readonly local?: { readonly dir: string; readonly linkFlags: (release: string) => readonly string[] };
}

/** A release on this machine, known by its SHA-256: what a program says of its version may be wrong. */
export interface ChainBinary<Release extends string = string> {
  readonly release: Release;
  readonly path: string;
  readonly sha256: string;
}

export interface BuildProgress {
  readonly release: string;
  readonly state: 'cached' | 'building' | 'built';
  readonly elapsedSeconds: number;
  readonly expectedSeconds: number;
}

export interface EnsureOptions {
  /** Where binaries are kept; by default outside the work tree, in the user's cache folder. */
  readonly cacheDir?: string;
  /** Called when a state begins, and every second of a build. */
  readonly onProgress?: (progress: BuildProgress) => void;
  readonly signal?: AbortSignal;
  /** Builds at low priority, so that a running chain is not slowed down. */
  readonly inBackground?: boolean;
}

/** A release could not be built; the message says what to do. */
export class BuildError extends Error {
  readonly code = 'build_failed';
}

/** `$XDG_CACHE_HOME/hoodcloud-rollout/bin`, else the same under `~/.cache`. */
export function defaultCacheDir(): string {
  return join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'hoodcloud-rollout', 'bin');
}

/** Whether Go is on the PATH, the one thing that a build needs besides the network. */
export async function goAvailable(): Promise<boolean> {
  return succeeds('go', ['version']);
}

/**
 * Returns a release from the cache if it runs, or builds it with `go install`.
 * @throws BuildError when Go is missing or the build fails
 */
export async function ensureBinary<Release extends string>(
  program: GoProgram,
  release: Release,
  options: EnsureOptions = {},
): Promise<ChainBinary<Release>> {
  const { cacheDir = defaultCacheDir() } = options;
  const path = join(cacheDir, await cachedName(program, release));
  const progress = progressReporter(program, release, options);
  if (await succeeds(path, [program.versionArgument ?? 'version'])) progress('cached');
  else {
    progress('building');
    const ticker = setInterval(() => progress('building'), 1000);
    try {
      await build(program, release, cacheDir, path, options);
    } finally {
      clearInterval(ticker);
    }
    progress('built');
  }
  return { release, path, sha256: await sha256Of(path) };
}

/** Builds releases one at a time, because each build uses every core. */
export async function ensureBinaries<Release extends string>(
  program: GoProgram,
  releases: readonly Release[],
  options: EnsureOptions = {},
): Promise<Record<Release, ChainBinary<Release>>> {
  const found: [Release, ChainBinary<Release>][] = [];
  for (const release of releases) found.push([release, await ensureBinary(program, release, options)]);
  return Object.fromEntries(found) as Record<Release, ChainBinary<Release>>;
}

/** A published release never changes. Local sources do, so their hash is part of the name. */
async function cachedName({ name, local }: GoProgram, release: string): Promise<string> {
  const base = `${name.toLowerCase()}-${release}`;
  if (local === undefined) return base;
  const hash = createHash('sha256').update(local.linkFlags(release).join(' '));
  for (const file of (await readdir(local.dir)).sort()) hash.update(await readFile(join(local.dir, file)));
  return `${base}-${hash.digest('hex').slice(0, 12)}`;
}

async function build(
  { name, module, local, needsCgo, experiment }: GoProgram,
  release: string,
  cacheDir: string,
  path: string,
  { signal, inBackground = false }: EnsureOptions,
): Promise<void> {
  if (!(await goAvailable())) {
    throw new BuildError(
      `${name} ${release} is built with Go, and there is no go on the PATH: install Go 1.27 or newer.`,
    );
  }
  await mkdir(cacheDir, { recursive: true });
  const bin = await mkdtemp(join(cacheDir, '.build-'));
  const env = {
    ...process.env,
    GOBIN: bin,
    GOFLAGS: '-buildvcs=false',
    ...(experiment && { GOEXPERIMENT: experiment }),
    ...(!local && { CGO_ENABLED: needsCgo ? '1' : '0' }),
  };
  const target = local ? module : `${module}@${release}`;
  const linkFlags = ['-s', '-w', ...(local?.linkFlags(release) ?? [])].join(' ');
  try {
    const install = ['go', 'install', '-trimpath', `-ldflags=${linkFlags}`, target] as const;
    const [program, ...args] = inBackground ? (['nice', '-n', '19', ...install] as const) : install;
    await run(program, args, {
      env,
      cwd: local?.dir,
      maxBuffer: 16 << 20,
      ...(signal && { signal }),
    });
    await rename(join(bin, basename(module)), path); // atomic: another build of the same release may run
  } catch (cause) {
    if (signal?.aborted) throw cause;
    throw new BuildError(
      `go install ${target} failed: ${lastLines(cause)} Check the network and GOPROXY, then run it again.`,
      { cause },
    );
  } finally {
    await rm(bin, { recursive: true, force: true });
  }
}

function progressReporter({ buildSeconds }: GoProgram, release: string, { onProgress }: EnsureOptions) {
  const started = performance.now();
  return (state: BuildProgress['state']) => {
    const elapsedSeconds = Math.round((performance.now() - started) / 1000);
    onProgress?.({ release, state, elapsedSeconds, expectedSeconds: buildSeconds });
  };
}

async function succeeds(file: string, args: readonly string[]): Promise<boolean> {
  return run(file, args).then(
    () => true,
    () => false,
  );
}

function lastLines(cause: unknown): string {
  const stderr = cause instanceof Error && 'stderr' in cause ? String(cause.stderr) : String(cause);
  return stderr.trim().split('\n').slice(-3).join(' ');
}

async function sha256Of(path: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  return hash.digest('hex');
}
