import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ArgsChange } from '../../contract/service-definition.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import type { SourceSettings } from './container-sources.ts';
import { reverting, type SourcePlan, writeChanges } from './source-files.ts';
import { planSources } from './source-plan.ts';

/** In these files, `%` stands for `$`. */
type Files = Readonly<Record<string, string>>;

interface Scene {
  readonly image?: string;
  readonly cmd?: readonly string[];
  readonly args?: ArgsChange;
  readonly labels?: Files;
  readonly settings?: SourceSettings;
}

const DIGEST = `sha256:${'a'.repeat(64)}`;
const V2 = `v2@${DIGEST}`;
const NO_IMAGES = { image: async () => null } as unknown as DockerApi;

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-compose-'));
});
afterEach(() => rm(folder, { recursive: true }));

const service = (...lines: string[]) => `services:\n  node: # ours\n${lines.map((line) => `    ${line}\n`).join('')}`;

async function filesNow(): Promise<Files> {
  const read = async (name: string) => [name, (await readFile(join(folder, name), 'utf8')).replaceAll('$', '%')];
  return Object.fromEntries(await Promise.all((await readdir(folder)).map(read)));
}

async function upgrade(files: Files, scene: Scene = {}): Promise<SourcePlan> {
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text.replaceAll('%', '$'));
  const labels = {
    service: 'node',
    oneoff: 'False',
    'project.working_dir': folder,
    'project.config_files': 'compose.yaml',
    ...scene.labels,
  };
  const Labels = Object.fromEntries(
    Object.entries(labels).map(([name, value]) => [`com.docker.compose.${name}`, value]),
  );
  const container = { Name: '/node', Config: { Image: scene.image ?? 'org/noded:v1', Cmd: scene.cmd, Labels } };
  const definition = { version: 'v2', args: scene.args ?? null, undoesAttemptId: null };
  const artifact = { url: `docker.io/org/noded@${DIGEST}`, checksum: DIGEST, definition };
  const parts = { name: 'node', engine: NO_IMAGES, settings: scene.settings ?? {} };
  const plan = await planSources(parts, container as unknown as ContainerView, artifact);
  await writeChanges(plan.changes);
  return plan;
}

const FLAGS: ArgsChange = { set: [{ name: '--cache', value: 'a $b' }], remove: ['--old'] };
const PINNED = `image: org/noded:${V2}`;
const WRAPPED = { image: 'mine:local' };

it.each<[string, Files, Files, Scene?]>([
  [
    'a tag in the file',
    { 'compose.yaml': service("image: 'org/noded:v1' # why") },
    { 'compose.yaml': service(`image: 'org/noded:${V2}' # why`) },
  ],
  [
    'a tag in .env, as Windows saves it',
    { 'compose.yaml': service('image: %{REPO:-org/noded}:%{TAG}'), '.env': '\ufeffTAG="v1"\r\nA=1\r\n' },
    { '.env': `\ufeffTAG="${V2}"\r\nA=1\r\n` },
  ],
  [
    'a whole reference in another env file',
    { 'compose.yaml': service('image: %IMAGE'), 'main.env': 'IMAGE=org/noded:v1\n' },
    { 'main.env': `IMAGE=org/noded:${V2}\n` },
    { labels: { 'project.environment_file': 'main.env' } },
  ],
  ['a default, without .env', { 'compose.yaml': service('image: org/noded:%{TAG:-v1}') }, { '.env': `TAG=${V2}\n` }],
  [
    'a variable that an included file may use',
    { 'compose.yaml': `include: [b.yaml]\n${service('image: org/noded:%TAG')}`, '.env': 'TAG=v1\n' },
    { 'compose.yaml': `include: [b.yaml]\n${service(PINNED)}` },
  ],
  [
    'a variable that .env uses after a colon',
    { 'compose.yaml': service('image: org/noded:%TAG'), '.env': 'TAG=v1\nSIGNER: org/signer:%TAG\n' },
    { 'compose.yaml': service(PINNED) },
  ],
  [
    'an image that another service inherits',
    { 'compose.yaml': `${service('image: org/noded:%TAG')}  standby:\n    extends: node\n`, '.env': 'TAG=v1\n' },
    { 'compose.yaml': `${service(PINNED)}  standby:\n    extends: node\n    image: "org/noded:%TAG"\n` },
  ],
  [
    'a variable of an override file that is newer than the container',
    {
      'compose.yaml': service('image: org/noded:%TAG'),
      'compose.override.yml': 'services: { b: { image: "b:%TAG" } }',
      '.env': 'TAG=v1\n',
    },
    { 'compose.yaml': service(PINNED) },
  ],
  [
    'a variable of the shell',
    { 'compose.yaml': service('image: org/noded:%{TAG}') },
    { 'compose.yaml': service(PINNED) },
  ],
  [
    'a variable that another service shares',
    {
      'compose.yaml': `${service('image: org/noded:%TAG')}  signer: { image: "org/noded:%TAG" }\n`,
      '.env': 'TAG=v1\n',
    },
    { 'compose.yaml': `${service(PINNED)}  signer: { image: "org/noded:%TAG" }\n` },
  ],
  [
    'an image from an anchor',
    { 'compose.yaml': `x-all: &all\n  image: org/noded:v1\n${service('<<: *all')}` },
    { 'compose.yaml': `x-all: &all\n  image: org/noded:v1\n${service('<<: *all', PINNED)}` },
  ],
  [
    'an image that a second file overrides',
    {
      'compose.yaml': service('image: org/noded:v0'),
      'local.yaml': service('image: org/noded:v1', 'ports: !reset []'),
    },
    { 'local.yaml': service(PINNED, 'ports: !reset []') },
    { labels: { 'project.config_files': 'compose.yaml,local.yaml' } },
  ],
  [
    'a project whose files must stay',
    { 'compose.yaml': `version: "2.4"\n${service('image: org/noded:%TAG')}`, '.env': 'TAG=v1\n' },
    { 'compose.override.yaml': `version: "2.4"\nservices:\n  node:\n    ${PINNED}\n` },
    { settings: { compose: 'override' } },
  ],
  [
    'a project whose override file is gone',
    { 'compose.yaml': service('image: org/noded:v1') },
    { 'compose.yaml': service(PINNED) },
    { labels: { 'project.config_files': 'compose.yaml,compose.override.yaml' } },
  ],
  ['a project that is ignored', { 'compose.yaml': 'broken: [' }, {}, { settings: { compose: 'ignore' } }],
  [
    'flags in a list',
    { 'compose.yaml': service(PINNED, 'command:', '  - --port=%{PORT:-1} # why', '  - --old') },
    { 'compose.yaml': service(PINNED, 'command:', '  - --port=%{PORT:-1} # why', '  - "--cache=a %%b"') },
    { cmd: ['--port=1', '--old'], args: FLAGS },
  ],
  [
    'flags in a string',
    { 'compose.yaml': service(PINNED, 'command: --name "x y" --old %{OLD:-1} --cache 1') },
    { 'compose.yaml': service(PINNED, `command: "--name \\"x y\\" --cache 'a %%b'"`) },
    { cmd: ['--name', 'x y', '--old', '1', '--cache', '1'], args: FLAGS },
  ],
  [
    "flags of the image's own command",
    { 'compose.yaml': service(PINNED) },
    { 'compose.yaml': service(PINNED, 'command: ["run", "--cache=a %%b"]') },
    { cmd: ['run'], args: FLAGS },
  ],
  [
    'a wrapper whose base is in the Dockerfile',
    {
      'compose.yaml': service('build: .'),
      Dockerfile: '\ufeffFROM alpine\r\n# ü\r\nfrom --platform=%P org/noded:v1 AS node\r\n',
    },
    { Dockerfile: `\ufeffFROM alpine\r\n# ü\r\nfrom --platform=%P org/noded:${V2} AS node\r\n` },
    WRAPPED,
  ],
  [
    'a wrapper whose base is in .env',
    {
      'compose.yaml': service(
        'image: mine:local',
        'build:',
        '  dockerfile: Dockerfile.node',
        '  args: [ "TAG=%{NODE_TAG:-stable}" ]',
      ),
      'Dockerfile.node': 'ARG REPO=org/noded\nARG TAG\nFROM %{REPO}:%{TAG}\n',
      '.env': 'NODE_TAG=v1\n',
    },
    { '.env': `NODE_TAG=${V2}\n` },
    WRAPPED,
  ],
  [
    'a wrapper whose base is a build argument',
    { 'compose.yaml': service('build: { args: { TAG: v1 } }'), Dockerfile: 'ARG TAG\nFROM org/noded:%TAG\n' },
    { 'compose.yaml': service(`build: { args: { TAG: ${V2} } }`) },
    WRAPPED,
  ],
  [
    'a wrapper whose argument has another use',
    {
      'compose.yaml': service('build: { args: { TAG: v1 } }'),
      Dockerfile: 'ARG TAG\nFROM org/noded:%TAG\nARG TAG\nRUN get %TAG\n',
    },
    { Dockerfile: `ARG TAG\nFROM org/noded:${V2}\nARG TAG\nRUN get %TAG\n` },
    WRAPPED,
  ],
])('updates %s, once, and reverts it exactly', async (_, before, changed, scene) => {
  const { changes } = await upgrade(before, scene);
  expect(await filesNow()).toEqual({ ...before, ...changed });
  expect((await upgrade({}, scene)).changes).toEqual([]);
  await writeChanges((await reverting(changes)).changes);
  expect(await filesNow()).toEqual(before);
});

describe('a revert after the operator has changed the files', () => {
  it('keeps those changes', async () => {
    const { changes } = await upgrade({ 'compose.yaml': service('image: org/noded:%TAG'), '.env': 'TAG=v1\n' });
    await writeFile(join(folder, '.env'), `TAG=${V2}\nPORT=2\n`);
    await writeChanges((await reverting(changes)).changes);
    expect((await filesNow())['.env']).toBe('TAG=v1\nPORT=2\n');
  });

  it('keeps them in a Dockerfile too', async () => {
    const { changes } = await upgrade(
      { 'compose.yaml': service('build: .'), Dockerfile: 'FROM org/noded:v1\n' },
      WRAPPED,
    );
    await writeFile(join(folder, 'Dockerfile'), `# new\nFROM org/noded:${V2}\nUSER 1\n`);
    await writeChanges((await reverting(changes)).changes);
    expect((await filesNow()).Dockerfile).toBe('# new\nFROM org/noded:v1\nUSER 1\n');
  });

  it('leaves a file that no longer parses, and says so', async () => {
    const { changes } = await upgrade({ 'compose.yaml': service('image: org/noded:v1') });
    await writeFile(join(folder, 'compose.yaml'), 'services: [');
    expect(await reverting(changes)).toEqual({ changes: [], notes: [expect.stringContaining('revert it yourself')] });
  });
});

it('says that it changes a Compose project', async () => {
  const { notes } = await upgrade({ 'compose.yaml': service('image: org/noded:v1') });
  expect(notes).toEqual([expect.stringContaining('The Compose files are updated')]);
});

it('warns about a project whose files are not on this host', async () => {
  expect(await upgrade({})).toEqual({
    changes: [],
    notes: [expect.stringContaining('compose.yaml is not on this host')],
  });
});

it.each<[Files, Scene, string, string]>([
  [{ 'compose.yaml': 'services:\n  node: [' }, {}, 'compose_refused', 'compose.yaml cannot be edited: line 2'],
  [
    { 'main.yaml': service(PINNED) },
    { settings: { compose: 'override' }, labels: { 'project.config_files': 'main.yaml' } },
    'compose_refused',
    'no override file',
  ],
  [
    { 'compose.yaml': service(PINNED, 'command: run %EXTRA'), '.env': 'EXTRA=--old\n' },
    { cmd: ['run', '--old'], args: FLAGS },
    'arguments_refused',
    'comes from a variable',
  ],
  [
    { 'compose.yaml': service('build: { secrets: [a] }'), Dockerfile: 'FROM org/noded\n' },
    WRAPPED,
    'build_failed',
    'build.secrets',
  ],
])('refuses %j', async (files, scene, code, message) => {
  await expect(upgrade(files, scene)).rejects.toMatchObject({ code, message: expect.stringContaining(message) });
  expect(await filesNow()).toEqual(files);
});

it.each<[string, Files]>([
  [
    'extends node and would change with it',
    { 'b.yaml': 'services: { standby: { extends: { file: compose.yaml, service: node } } }' },
  ],
  ['expand to more than 4 MiB', { '.env': `A=x\n${'A=%A%A\n'.repeat(40)}` }],
  ['larger than the limit of 4 MiB', { '.env': '#'.repeat(2 ** 22 + 1) }],
])('refuses a project: %s', async (message, files) => {
  const refused = upgrade({ 'compose.yaml': `include: [b.yaml]\n${service('image: org/noded:v1')}`, ...files });
  await expect(refused).rejects.toMatchObject({ code: 'compose_refused', message: expect.stringContaining(message) });
});
