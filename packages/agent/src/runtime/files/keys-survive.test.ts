import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { tarArchive } from '@hoodcloud/testkit/docker-lab/tar-archive';
import { byRun } from '@hoodcloud/testkit/full-run';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { program, ReleaseHost, type Upgraded } from '../../testing/runtime/release-host.ts';
import type { WantedArtifact } from '../contract/runtime-adapter.ts';

const KEEP_FILES = ['own', 'conf/identity'];
const KEYS = ['conf/nodekey', 'conf/jwt.hex', 'keystore/UTC--a', 'tls.key', 'own/seed', 'conf/identity'];
const STATES = ['data/priv_validator_state.json', 'slashing_protection.sqlite', 'validator-db/CURRENT'];
const PATHS = [...KEYS, ...STATES];
const somePaths = fc.subarray(PATHS);
/** The number of renames, links and removals after which the disk fails. */
const fault = fc.option(fc.nat(14), { freq: 3 });

const upgrade = fc.record({
  samples: somePaths,
  mode: fc.constantFrom(0o644, 0o755),
  /** The operator has made the new directory as a copy of the old one. */
  isPrepared: fc.boolean(),
  /** The new version creates these. */
  creates: somePaths,
  end: fc.constantFrom('stay', 'undo', 'undo at once', 'roll back'),
  faults: fc.tuple(fault, fault),
});
const history = fc.record({
  own: somePaths,
  writesInPlace: fc.boolean(),
  upgrades: fc.array(upgrade, { minLength: 1, maxLength: 3 }),
});
type Upgrade = typeof upgrade extends fc.Arbitrary<infer Value> ? Value : never;
type Kind =
  'directory in place' | 'directory behind a symlink' | 'listed files behind a symlink' | 'binary behind a symlink';

/** Every change fails from some point on, which leaves the disk as a killed agent does. @returns whether that happened */
async function interrupted(root: string, after: number | null, work: () => Promise<void>): Promise<boolean> {
  let left = after ?? Number.POSITIVE_INFINITY;
  const calls = [
    ...['renameSync', 'linkSync', 'rmSync'].map((name) => [fs, name] as const),
    ...['rename', 'rm'].map((name) => [fs.promises, name] as const),
  ];
  const repairs = calls.map(([module, name]) => {
    const real = Reflect.get(module, name);
    Reflect.set(module, name, (path: string, ...rest: unknown[]) => {
      if (path.startsWith(root) && left-- <= 0) throw new Error('the disk failed');
      return real(path, ...rest);
    });
    return () => Reflect.set(module, name, real);
  });
  syncBuiltinESMExports();
  try {
    await work();
    return false;
  } catch (error) {
    if (left >= 0) throw error;
    return true;
  } finally {
    for (const repair of repairs) repair();
    syncBuiltinESMExports();
  }
}

/** A validator that keeps its files in its release's directory, and remembers what it wrote. */
class Validator {
  readonly #written = new Map<string, string>();
  readonly #home: string;
  readonly #writesInPlace: boolean;
  #height = 0;

  constructor(home: string, writesInPlace: boolean) {
    this.#home = home;
    this.#writesInPlace = writesInPlace;
  }

  /** Finds its files as it left them, and signs once more. */
  run(creates: readonly string[] = []): void {
    for (const [path, text] of this.#written) expect(fs.readFileSync(join(this.#home, path), 'utf8'), path).toBe(text);
    this.#height += 1;
    for (const path of PATHS) {
      if (!(this.#written.has(path) ? STATES : creates).includes(path)) continue;
      const file = join(this.#home, path);
      fs.mkdirSync(dirname(file), { recursive: true });
      if (!this.#writesInPlace) fs.rmSync(file, { force: true });
      fs.writeFileSync(file, `${path} at ${this.#height}`);
      this.#written.set(path, `${path} at ${this.#height}`);
    }
  }
}

async function offer(
  host: ReleaseHost,
  kind: Kind,
  name: string,
  { samples, mode, isPrepared }: Upgrade,
): Promise<WantedArtifact> {
  const link = kind === 'directory in place' ? {} : { release: { name, anyWithContent: false } };
  if (link.release && (isPrepared || kind === 'binary behind a symlink')) {
    execFileSync('sh', ['-ec', `cp -r node/. ${name}; rm -r ${name}/bin`], { cwd: join(host.root, 'opt') });
  }
  const binary = await program(name);
  if (kind === 'binary behind a symlink') return host.offer(binary, link);
  if (kind === 'listed files behind a symlink')
    return host.offer(binary, { ...link, files: [{ path: 'spec', member: null, ...host.publish(name) }] });
  const files = [...samples, 'spec'].map((path) => ({
    name: `node/${path}`,
    mode,
    content: { file: `sample ${name}` },
  }));
  const archive = tarArchive([{ name: 'node/bin/node', mode: 0o755, content: { file: binary } }, ...files]);
  return host.offer(gzipSync(archive), { ...link, member: 'node/bin/node', layout: 'directory' });
}

async function play(
  host: ReleaseHost,
  node: Validator,
  artifact: WantedArtifact,
  { end, creates, faults }: Upgrade,
): Promise<void> {
  const install = async (wanted: WantedArtifact, after: number | null): Promise<Upgraded> => {
    const { handle, ...attempt } = await host.prepare(wanted);
    node.run();
    const known = { ...wanted, installedChecksum: handle.installedChecksum };
    const work = async () =>
      host.files.installArtifact(
        (await host.files.findAcquiredArtifact(known)) ?? expect.fail('the release is gone'),
        attempt.backupDir,
      );
    const failed = await interrupted(host.root, after, work);
    if (end === 'undo at once') return attempt;
    if (failed && !(await host.files.isArtifactInstalled(handle.installedChecksum))) await work();
    await host.files.removeReplaced();
    node.run(creates);
    expect(await host.installed()).toBe(handle.installedChecksum);
    return attempt;
  };
  const attempt = await install(artifact, faults[0]);
  if (end === 'stay') return;
  if (end === 'roll back') await install(host.previous(attempt), faults[1]);
  else if (await interrupted(host.root, faults[1], () => host.undo(attempt))) await host.undo(attempt);
  node.run();
  expect(await host.installed()).toBe(attempt.before);
}

it.each<Kind>([
  'directory in place',
  'directory behind a symlink',
  'listed files behind a symlink',
  'binary behind a symlink',
])('keys never change and signing state never goes backwards: %s', { timeout: 900_000 }, async (kind) => {
  const property = fc.property(history, async ({ own, writesInPlace, upgrades }) => {
    const installed = { 'opt/v1/bin/node': await program('v1'), 'opt/node': { link: 'v1' } };
    const host = await ReleaseHost.make('opt/node/bin/node', installed, () => ({ keepFiles: KEEP_FILES }));
    try {
      const node = new Validator(join(host.root, 'opt/node'), writesInPlace);
      node.run(own);
      for (const [index, step] of upgrades.entries())
        await play(host, node, await offer(host, kind, `v${index + 2}`, step), step);
    } finally {
      await host.dispose();
    }
  });
  await fc.assert(property, { seed: 7, numRuns: byRun({ sample: 2, full: 25 }), endOnFailure: true });
});
