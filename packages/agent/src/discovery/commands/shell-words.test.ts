import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { commandsOfScript } from './shell-script.ts';
import { environmentFileOf, execStartOf } from './unit-command.ts';

const SEED = { seed: 22, numRuns: 150 };
const argumentsOf = async (script: string, env = {}) =>
  (await commandsOfScript(script, { argv: ['script'], env, cwd: '/' }, async () => null)).map(({ argv }) => argv);

it('words are split and expanded as the shell does it', async () => {
  const env = { A: 'one two', B: '/b', EMPTY: '' };
  // biome-ignore lint/suspicious/noTemplateCurlyInString: shell syntax
  const braced = ['${B}', '"${A}"', '${EMPTY:-x}', '${B:-x}', '${B:+y}'];
  const part = fc.constantFrom(...braced, 'a', '--b=', "'c $A;'", '"d $B/ #"', '$A/', '\\ ', '"\\"\\$"', 'e#', '\\\n.');
  const word = fc.array(part, { minLength: 1, maxLength: 3 }).map((parts) => parts.join(''));
  const samples = await fc.sample(fc.array(word, { minLength: 1, maxLength: 4 }), SEED);
  const lines = samples.map((words) => `show ${words.join(' ')}`);
  const script = lines.join('\n');

  const printed = execFileSync('/bin/sh', ['-c', `show() { printf '%s|' show "$@"; echo; }\n${script}`], { env });

  expect((await argumentsOf(script, env)).map((argv) => `${argv.join('|')}|\n`).join('')).toBe(String(printed));
});

it('any text can be read as a script', async () => {
  const piece = fc.constantFrom(...'"\'`$(){}\\\n;&|<>#= ', '<<E', 'a', 'a=(', 'if ', 'fi', '. ', 'export ', 'cd ');
  const text = fc.array(piece, { maxLength: 60 }).map((pieces) => pieces.join(''));
  const hasNoEmptyWord = async (script: string) => !(await argumentsOf(script)).flat().includes('');
  await fc.assert(fc.property(text, hasNoEmptyWord), SEED);
  expect(await hasNoEmptyWord(`echo "${'$(a) '.repeat(200)}`)).toBe(true);
});

it('systemd splits $NAME into words, and keeps a braced variable as one', () => {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: unit syntax
  const property = '{ path=/bin/node ; argv[]=name $ARGS --dir=${DIR} $UNSET $$x ; ignore_errors=no ; pid=0 }';
  expect(execStartOf(property, { ARGS: '-a "b c"', DIR: '/d e' })).toEqual([
    '/bin/node',
    '-a',
    'b c',
    '--dir=/d e',
    '$x',
  ]);
});

it('an environment file may have a byte order mark, CRLF, quotes and continued lines', () => {
  const text = '\ufeffA=1 \r\n# B=2\r\nC="x \\\r\ny"\r\nD=\'$A\'\r\nE=--a \\\n --b\n';
  expect(environmentFileOf(text)).toEqual({ A: '1', C: 'x y', D: '$A', E: '--a  --b' });
});
