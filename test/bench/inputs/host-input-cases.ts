import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { ConfigDocument } from '@hoodcloud/agent/config-edits/formats/config-document';
import { followCommand } from '@hoodcloud/agent/discovery/commands/follow-command';
import type { HostFacts, Service } from '@hoodcloud/agent/discovery/facts/host-facts';
import { readContents } from '@hoodcloud/agent/runtime/artifacts/archive/read-contents';
import { checkPackageLimits } from '@hoodcloud/agent/runtime/artifacts/archive/walk-archive';
import type { ContainerInspect } from '@hoodcloud/agent/runtime/docker/api/container-inspect';
import { ComposeProject } from '@hoodcloud/agent/runtime/docker/sources/compose/compose-project';
import { configuredRecipe } from '@hoodcloud/agent/runtime/docker/sources/wrapper/build-recipe';
import { wrapperOf } from '@hoodcloud/agent/runtime/docker/sources/wrapper/wrapper';
import { CONFIG_FORMATS, type ConfigFormat } from '@hoodcloud/domain/config/config-key';
import { lines, type Ordinary, type OverLimit, type Read } from './input-cases.ts';

const signal = new AbortController().signal;
const DOUBLING = `A=x\n${'A=$A$A\n'.repeat(60)}`;
const SERVICE = 'services: { node: { image: a } }\n';

/** What the agent reads on a host: edited files, Compose projects, start scripts and archives. */
export function overLimitHostInputs(folder: string): OverLimit[] {
  const project =
    (text: string, env = '') =>
    () =>
      composeProject(folder, text, env);
  const zeros =
    (script: string, read: ReadArchive = readContents) =>
    () =>
      packed(folder, `truncate -s 65M node && ${script}`, read);
  const deb =
    'mkdir -p p/DEBIAN && mv node p && echo "Package: a" >p/DEBIAN/control && dpkg-deb --nocheck -Zgzip -z1 -b p out';
  return [
    ['edit_size', 'limit of 4 MiB', () => edit('toml', '#'.repeat(2 ** 22 + 1))],
    ...CONFIG_FORMATS.map(
      (format): OverLimit => [`edit_${format}_items`, '100000 lines', () => edit(format, keys(format, 250_000))],
    ),
    ['edit_toml_nesting', 'nested', () => edit('toml', `a = ${'['.repeat(90_000)}${']'.repeat(90_000)}`)],
    ['edit_json_nesting', 'nested', () => edit('json', '['.repeat(90_000))],
    ['compose_tokens', '500000 tokens', project(`a: [${'1,'.repeat(2_000_000)}]`)],
    ['compose_aliases', '100000 values', project(`- &a x\n${'- &b [*a, *a]\n- &a [*b, *b]\n'.repeat(25)}`)],
    ['compose_variables', 'more than 4 MiB', project(SERVICE, DOUBLING)],
    ['compose_includes', '1000 files', project(`${SERVICE}include:\n${lines(2000, (n) => `- ${n}.yaml`)}`)],
    ['dockerfile_size', 'limit of 256 KiB', () => hugeDockerfile(folder)],
    ['script_statements', 'not followed', () => startScript('a\n'.repeat(500_000))],
    ['script_variables', 'not followed', () => startScript(DOUBLING)],
    ['zip_growth', 'grows to more', zeros('zip -q1 - node >out')],
    ['tar_gz_growth', 'grows to more', zeros('tar -c node | gzip -1 >out')],
    ['tar_xz_growth', 'grows to more', zeros('tar -c node | xz -0 >out')],
    ['tar_bz2_growth', 'grows to more', zeros('tar -c node | bzip2 -1 >out')],
    ['tar_zst_growth', 'grows to more', zeros('tar -c node | zstd -1 >out')],
    ['tar_padding', 'grows to more', zeros('touch a && tar -c a | cat - node | gzip -1 >out')],
    ['deb_growth', 'grows to more', zeros(deb, checkPackageLimits)],
    ['tar_entries', '50000 entries', () => manyEntries(folder)],
  ];
}

export function ordinaryHostInputs(folder: string): Ordinary[] {
  const files = (script: string) => (count: number) =>
    packed(folder, `seq ${count * 1000} | split -a3 - f && ${script}`, readContents);
  return [
    ...CONFIG_FORMATS.map((format): Ordinary => [`edit_${format}`, 300, (count) => edit(format, keys(format, count))]),
    ['start_script', 300, (count) => startScript(lines(count, (n) => `export V${n}=${n}\nmkdir $V${n}`))],
    ['zip', 10, files('zip -q - f* >out')],
    ['tar', 10, files('tar -czf out f*')],
  ];
}

function keys(format: ConfigFormat, count: number): string {
  if (format === 'json') return `{${lines(count, (n) => `"k${n}": 1,`)}}`;
  return lines(count, (n) => `k${n}${format === 'yaml' ? ': ' : '='}1`);
}

function edit(format: ConfigFormat, text: string): Read {
  const content = Buffer.from(text);
  return async () => (await ConfigDocument.parse('config', format, content)).edit([{ path: ['added'], value: 2 }]);
}

function composeProject(folder: string, text: string, env: string): Read {
  writeFileSync(join(folder, 'compose.yaml'), text);
  writeFileSync(join(folder, '.env'), env);
  const labels = {
    service: 'node',
    oneoff: 'False',
    'project.working_dir': folder,
    'project.config_files': 'compose.yaml',
  };
  const Labels = Object.fromEntries(
    Object.entries(labels).map(([name, value]) => [`com.docker.compose.${name}`, value]),
  );
  return () => ComposeProject.of({ Config: { Labels } } as ContainerInspect, 'edit');
}

function hugeDockerfile(folder: string): Read {
  writeFileSync(join(folder, 'Dockerfile'), '');
  truncateSync(join(folder, 'Dockerfile'), 3 * 2 ** 30);
  return () => wrapperOf(configuredRecipe({ context: folder }), 'node');
}

/** Discovery throws nothing at a limit: it does without the command that the script would have shown. */
function startScript(text: string): Read {
  const host = { file: async () => null } as unknown as HostFacts;
  const command = { argv: ['sh', '-c', `${text}\nexec $NODE`], env: { NODE: 'geth', PATH: '/bin' }, cwd: '/' };
  const service = { command, container: null, root: '/' } as unknown as Service;
  return async () => {
    if ((await followCommand(host, service)).at(-1)?.program !== 'geth') throw new Error('the script is not followed');
  };
}

type ReadArchive = typeof readContents | typeof checkPackageLimits;

/** @param script writes the archive to `out` */
function packed(folder: string, script: string, read: ReadArchive): Read {
  const cwd = mkdtempSync(join(folder, 'archive-'));
  execFileSync('sh', ['-c', script], { cwd, stdio: 'pipe' });
  return () => read({ path: join(cwd, 'out'), url: 'release', signal });
}

function manyEntries(folder: string): Read {
  mkdirSync(join(folder, 'empty'));
  const header = execFileSync('tar', ['-c', 'empty'], { cwd: folder }).subarray(0, 512);
  const path = join(folder, 'entries.tar.gz');
  writeFileSync(path, gzipSync(Buffer.alloc(60_000 * 512, header), { level: 1 }));
  return () => readContents({ path, url: 'release', signal });
}
