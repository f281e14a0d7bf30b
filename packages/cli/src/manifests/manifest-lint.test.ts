import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { manifestSigner } from '@hoodcloud/testkit/manifest-signer';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runWith } from '../testing/cli-run.ts';

const MANIFEST = `upgrade_id: v2
chain_profile_id: demo
node_type: validator
binary_name: noded
target_version: v2
target_url: http://releases.test/noded
target_checksum: sha256:${'a'.repeat(64)}
`;

let folder: string;
beforeAll(async () => {
  folder = join(await mkdtemp(join(tmpdir(), 'lint-')), 'demo');
  await mkdir(folder);
});
afterAll(() => rm(join(folder, '..'), { recursive: true }));

async function lint(name: string, text: string) {
  const file = join(folder, name);
  await writeFile(file, text);
  return { file, ...(await runWith(() => null, 'manifest', 'lint', file)) };
}

it('accepts a valid manifest', async () => {
  const { code, out, file } = await lint('v2.yaml', MANIFEST);
  expect({ code, out }).toEqual({ code: 0, out: `✓ ${file}\n` });
});

it('names file, line and column of a misspelled field', async () => {
  const { code, out, file } = await lint('v2.yaml', `${MANIFEST}tarjet_member: bin/noded\n`);
  expect(code).toBe(1);
  expect(out).toContain(`✗ ${file}:8:1: unknown field "tarjet_member"`);
});

it('rejects a manifest at a path where the control plane would not find it', async () => {
  const { code, out } = await lint('v3.yaml', MANIFEST);
  expect(code).toBe(1);
  expect(out).toContain('upgrade_id is "v2", the file is named "v3"');
});

it('refuses a manifest that none of the named keys signed', async () => {
  const { publicKey, sign } = manifestSigner();
  const file = join(folder, 'v2.yaml');
  await writeFile(file, MANIFEST);
  const run = () => runWith(() => null, 'manifest', 'lint', '--key', publicKey, '--', file);
  expect((await run()).out).toContain("v2.yaml.minisig can't be read: sign the manifest");
  await writeFile(`${file}.minisig`, sign(MANIFEST));
  expect(await run()).toMatchObject({ code: 0, out: `✓ ${file}\n` });
  await writeFile(file, `${MANIFEST}recovery_plan: none\n`);
  expect((await run()).out).toContain('signed another file');
});

it('prints the JSON Schema of a manifest for editors', async () => {
  const { code, out } = await runWith(() => null, 'manifest', 'schema');
  expect(code).toBe(0);
  expect(JSON.parse(out)).toMatchObject({ $schema: 'https://json-schema.org/draft/2020-12/schema', type: 'object' });
});

const change = (path) => `  - { path: ${path}, template: a.tmpl }\n`;

it.each([
  ['v2.yml', MANIFEST, 'ends in .yaml'],
  ['v2.yaml', MANIFEST.replace('http://', ''), '"target_url": "releases.test/noded" cannot be downloaded'],
  ['v2.yaml', MANIFEST.replace('http://releases.test/noded', `noded@sha256:${'b'.repeat(64)}`), 'must be the same'],
  ['v2.yaml', `${MANIFEST}config_changes:\n${change('/a/b')}${change('/a/./b')}`, '"config_changes.1.path"'],
  ['v2.yaml', `${MANIFEST}state_compatibility: { migration_type: breaking }\n`, '"recovery_plan": is missing'],
  ['v2.yaml', `${MANIFEST}recovery_plan: *plan\n`, ':8:16: *plan has no anchor'],
])('refuses what creation would refuse: %s, %#', async (name, text, problem) => {
  expect(await lint(name, text)).toMatchObject({ code: 1, out: expect.stringContaining(problem) });
});
