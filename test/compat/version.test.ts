import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../../tools/bootstrap/paths.mjs';
import { RELEASES } from '../../tools/compat/release-tree.ts';

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const { version } = JSON.parse(read('package.json')) as { version: string };
const NUMBER = String.raw`\d+\.\d+\.\d+`;

/** Where the project's own version is stated: git path patterns, and the text before the number. */
const STATED: readonly (readonly [paths: string[], before: string])[] = [
  [['packages/*/package.json', 'tools/agent-package/package.json'], '^  "version": "'],
  [['packages/*/package.json', 'package-lock.json'], String.raw`"@hoodcloud/\w+": "`],
  [['packages/agent/src/connection/agent-version.ts', 'packages/cli/src/app/program.ts'], "VERSION = '"],
  [['deploy/helm/Chart.yaml', 'deploy/helm-agent/Chart.yaml'], '^(version|appVersion): '],
  [['deploy', 'docs', 'tools/images'], 'hoodcloud-(controlplane:|stand-ins:|agent_|controlplane, (newTag|tag): )'],
];

it.each(STATED)('%j state the version of package.json after %s', (paths, before) => {
  const files = execFileSync('git', ['ls-files', ...paths], { cwd: ROOT, encoding: 'utf8' }).trim();
  const pattern = new RegExp(`${before}(?<stated>${NUMBER})`, 'gm');
  const found = files
    .split('\n')
    .flatMap((file) => [...read(file).matchAll(pattern)].map((match) => ({ file, stated: match.groups?.stated })));
  expect(found).not.toEqual([]);
  expect(found.filter(({ stated }) => stated !== version)).toEqual([]);
});

it('every earlier release in the changelog is in the compatibility tests', () => {
  const listed = read('CHANGELOG.md').match(new RegExp(`(?<=^## )${NUMBER}`, 'gm')) ?? [];
  expect(RELEASES).toEqual(expect.arrayContaining(listed.filter((release) => release !== version)));
});
