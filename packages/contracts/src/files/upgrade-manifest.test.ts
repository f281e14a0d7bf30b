import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { upgradeManifestSchema } from './upgrade-manifest.ts';
import { FileFormatError, parseYamlFile } from './yaml-file.ts';

const SUM = `sha256:${'a'.repeat(64)}`;
const HEAD = {
  upgrade_id: 'v2',
  chain_profile_id: 'dot',
  node_type: 'full',
  binary_name: 'dotd',
  target_version: 'v2',
};
const TARGET = { target_url: 'https://r.test/dotd', target_checksum: SUM };
const ARTIFACT = { url: 'https://r.test/dotd', checksum: SUM };
const WORKER = { path: 'worker', url: 'https://r.test/worker', checksum: SUM };
const EDIT = { path: '/etc/dot/app.toml', set: { pex: false } };
const RENDERED = { path: '/etc/dot//app.toml', template: 'app.tmpl' };

function problemsOf(fields: object): readonly string[] {
  try {
    parseYamlFile(
      'v2.yaml',
      stringify({ ...HEAD, ...fields }, { aliasDuplicateObjects: false }),
      upgradeManifestSchema,
    );
    return [];
  } catch (error) {
    if (error instanceof FileFormatError) return error.problems;
    throw error;
  }
}

describe('a manifest', () => {
  it.each<[string, object]>([
    ['several downloads', { ...TARGET, target_files: [WORKER, { ...WORKER, path: '../lib/libvm.so' }] }],
    ['several members', { ...TARGET, target_member: 'bin/dotd', target_files: [{ path: 'w', member: 'bin/w' }] }],
    ['files by platform', { artifacts: { 'linux/amd64': { ...ARTIFACT, files: [WORKER] } } }],
    ['a directory', { ...TARGET, target_member: 'dot/bin/dotd', layout: 'directory', link: 'replace' }],
    ['a package', { ...TARGET, layout: 'package' }],
    [
      'edits and a halt height in one file',
      { ...TARGET, config_edits: [EDIT], fork: { halt_height: 9, halt_config: { path: EDIT.path } } },
    ],
  ])('may describe %s', (_, fields) => {
    expect(problemsOf(fields)).toEqual([]);
  });

  it.each<[string, object]>([
    ['"target_files.0.checksum": is missing', { ...TARGET, target_files: [{ path: 'w', url: WORKER.url }] }],
    ['"target_files.0.url": is missing: give url', { ...TARGET, target_files: [{ path: 'w' }] }],
    ['"target_files.0.url": is missing: the binary is not', { ...TARGET, target_files: [{ path: 'w', member: 'w' }] }],
    [
      '"target_files.0.checksum": belongs to a download',
      { ...TARGET, target_member: 'd', target_files: [{ path: 'w', member: 'w', checksum: SUM }] },
    ],
    ['"target_files.1.path": is listed twice', { ...TARGET, target_files: [WORKER, { ...WORKER, path: './worker' }] }],
    ['"target_files.0.path": must be the path of a file', { ...TARGET, target_files: [{ ...WORKER, path: 'lib/' }] }],
    ['"target_files": must list at least one', { ...TARGET, target_files: [] }],
    [
      '"target_files": cannot be combined with "artifacts"',
      { artifacts: { 'linux/amd64': ARTIFACT }, target_files: [WORKER] },
    ],
    [
      '"target_files": cannot be combined with "layout: package"',
      { ...TARGET, layout: 'package', target_files: [WORKER] },
    ],
    ['"target_member": is missing', { ...TARGET, layout: 'directory' }],
    ['"artifacts.linux/arm64.member": is missing', { layout: 'directory', artifacts: { 'linux/arm64': ARTIFACT } }],
    [
      '"artifacts.linux/arm64.files.0.url": is missing',
      { artifacts: { 'linux/arm64': { ...ARTIFACT, files: [{ path: 'w', member: 'w' }] } } },
    ],
    ['"link": cannot be "replace" for a package', { ...TARGET, layout: 'package', link: 'replace' }],
    [
      '"config_edits.0.path": is also in config_changes',
      { ...TARGET, config_edits: [EDIT], config_changes: [RENDERED] },
    ],
    [
      '"fork.halt_config.path": is also in config_changes',
      { ...TARGET, config_changes: [RENDERED], fork: { halt_height: 9, halt_config: { path: EDIT.path } } },
    ],
    [
      '"fork.halt_config": is only for a fork by halt_height',
      { ...TARGET, fork: { plan: 'v2', height: 9, halt_config: { path: EDIT.path } } },
    ],
  ])('is refused with file, line and column: %s', (problem, fields) => {
    const [first, ...others] = problemsOf(fields);
    expect(first).toMatch(/^v2\.yaml:\d+:\d+: /);
    expect(first).toContain(problem);
    expect(others).toEqual([]);
  });

  it.each(['A'.repeat(64), `sha256:${'A'.repeat(64)}`, 'a'.repeat(64)])(
    'reads the checksum %s in one form',
    (checksum) => {
      const written = { ...HEAD, ...TARGET, target_checksum: checksum, target_files: [{ ...WORKER, checksum }] };
      expect(upgradeManifestSchema.parse(written)).toMatchObject({
        target_checksum: SUM,
        target_files: [{ checksum: SUM }],
      });
    },
  );

  it('reports any value in a release field as a problem of the file, and never crashes', async () => {
    const fields = [
      'layout',
      'target_files',
      'artifacts',
      'config_edits',
      'config_changes',
      'container',
      'fork',
      'drift',
    ];
    const keys = fc.constantFrom('path', 'url', 'member', 'files', 'linux/amd64', 'set', 'args', 'halt_config');
    await fc.assert(
      fc.property(
        fc.constantFrom(...fields),
        fc.anything({ key: keys, values: [fc.jsonValue({ maxDepth: 0 })] }),
        (field, value) => {
          for (const problem of problemsOf({ ...TARGET, [field]: value }))
            expect(problem).toMatch(/^v2\.yaml:\d+:\d+: /);
        },
      ),
      { seed: 20, numRuns: 150 },
    );
  });
});
