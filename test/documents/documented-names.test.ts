import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readInterfaces } from '../../tools/compat/interfaces.ts';
import { commandsOf, whyWrong } from './documented-commands.ts';
import { blocksOf, inlineCodeOf, pages, ROOT } from './documents.ts';

/** Generated from the programs or by tests. */
const GENERATED = /^docs\/(reference\/(hoodctl|presets|container-fidelity|group-failure-policies)|performance)\.md$/;
/** These pages also name the flags and variables of tests and tools. */
const FOR_DEVELOPERS = /^(CONTRIBUTING|docs\/(testing|drills|checklists|architecture|decisions\/.*))\.md$/;

/** Flags and keys that belong to none of the three programs, by their owner. */
const NOT_OURS = {
  scripts: '--exit --report --arch --upgrade-agent --even-if-armed --stand-in',
  docker: '--rm --env-file --user',
  cosmos: '--home --cosmovisor-config timeout_commit max_num_inbound_peers persistent_peers db_dir',
  ethereum: '--http --http.api --rpc --cache --beacon-liveness-tracking-enabled slashing_protection',
  keymanager: '--keymanager --keymanager-port --keymanager-token-file',
  teku: '--validator-api-enabled --validator-api-keystore-file --validator-api-keystore-password-file',
  otherClients: '--workers-path --database-path --partial-sync-primary-network --reject-config-defaults',
  services: 'offline_access sync_interval',
};

const { commands, secretSettings, metrics } = await readInterfaces(ROOT);
// Only the npm package has this command.
commands['hoodcloud demo'] = { aliases: [], flags: {}, arguments: {} };

/** The words of the shipped code, without its tests and comments. */
function wordsIn(directory: string): string[] {
  return readdirSync(join(ROOT, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (/^(node_modules|dist|testkit|testing|migrations)$|\.(test|inside)\./.test(entry.name)) return [];
    if (entry.isDirectory()) return wordsIn(path);
    if (!/\.(tsx?|mjs|sh|ya?ml|proto|sql|service)$/.test(path)) return [];
    const code = readFileSync(join(ROOT, path), 'utf8').replace(/^\s*(\/\/|\/?\*|# ).*/gm, '');
    return [...new Set(code.match(/\w+/g))];
  });
}

const known = new Set([
  ...Object.values(commands).flatMap(({ flags }) => Object.keys(flags)),
  ...secretSettings.map((name) => `${name}_FILE`),
  ...Object.keys(metrics),
  ...['packages', 'deploy', 'tools/bootstrap', 'tools/npm-package'].flatMap(wordsIn),
  '--help',
  ...Object.values(NOT_OURS).flatMap((names) => names.split(' ')),
  '--help-all',
]);

/**
 * The settings anywhere in a page, the flags and snake_case names that stand alone in its prose, and such keys in its
 * YAML. Whether a key is in the right place is checked only for whole files, by documented-files.test.ts.
 */
function namesOf(text: string): string[] {
  const inline = inlineCodeOf(text);
  const yaml = blocksOf(text).flatMap((block) => (block.language === 'yaml' ? [block.text] : []));
  const keyPaths = inline.flatMap((code) => /^[a-z][\w.[\]]*(?=$|:)/.exec(code) ?? []);
  return [
    ...(text.match(/\bHOODCLOUD_[A-Z\d_]*[A-Z\d]\b/g) ?? []),
    ...inline.filter((code) => code.startsWith('--')).flatMap((code) => code.match(/(?<!\S)--[a-z][\w.-]*/g) ?? []),
    ...keyPaths.flatMap((path) => (path.startsWith('metrics.') ? [] : (path.match(/\b[a-z\d]+(_[a-z\d]+)+\b/g) ?? []))),
    ...[...yaml, ...inline].flatMap((code) => code.match(/\b[a-z\d]+(_[a-z\d]+)+(?=:\s)/g) ?? []),
  ];
}

const unknownNames = (text: string) => [...new Set(namesOf(text))].filter((name) => !known.has(name));
const wrongCommands = (text: string) => commandsOf(text).flatMap((line) => whyWrong(commands, line) ?? []);

const written = pages().filter(({ path }) => !GENERATED.test(path));

it('every command in the documentation exists, with its flags', () => {
  expect(written.flatMap(({ path, text }) => wrongCommands(text).map((why) => `${path}: ${why}`))).toEqual([]);
});

it('every flag, setting and key that the manual names exists', () => {
  const manual = written.filter(({ path }) => !FOR_DEVELOPERS.test(path));
  const unknown = manual.flatMap(({ path, text }) => unknownNames(text).map((name) => `${path}: ${name}`));
  expect(unknown, "correct the page, or add another program's name to NOT_OURS").toEqual([]);
});

it('an unknown verb or flag of each program is found, in a block, after a pipe and in prose', () => {
  const page = [
    '```sh',
    '$ hoodctl rollout begin x',
    'hoodctl node list --sorted  # by name',
    'echo x | hoodctl rollout pause latest \\',
    '  --why "so"',
    'hoodctl node list && sudo hoodcloud server install --machines 3',
    '```',
    'Say `hoodctl incident close` or `hoodcloud-agent\nundo`.',
  ].join('\n');
  expect(wrongCommands(page)).toEqual([
    '"hoodctl rollout" has no command begin',
    '"hoodctl node list" takes no --sorted',
    '"hoodctl rollout pause" takes no --why',
    '"hoodcloud server install" takes no --machines',
    '"hoodctl incident" has no command close',
    '"hoodcloud-agent" has no command undo',
  ]);
});

it('an unknown setting, flag or key is found, in prose and in a part of a file', () => {
  const page = [
    'Set HOODCLOUD_CONFIG_DIR and HOODCLOUD_CHAIN_DIR, `--yes --quickly` and `budgets.halt_seconds: 3`.',
    '```yaml',
    'budgets: { stop_seconds: 1, boot_seconds: 2 }',
    '```',
  ].join('\n');
  expect(unknownNames(page)).toEqual(['HOODCLOUD_CHAIN_DIR', '--quickly', 'halt_seconds', 'boot_seconds']);
});
