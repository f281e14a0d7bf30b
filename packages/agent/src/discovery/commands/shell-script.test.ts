import { expect, it } from 'vitest';
import { commandsOfScript } from './shell-script.ts';
import { UNKNOWN } from './shell-words.ts';

const commands = (script: string) => commandsOfScript(script, { argv: ['/a.sh'], env: {}, cwd: '/' }, async () => null);

it('gives each command the variables of its own line', async () => {
  const [first, second] = (await commands('A=1\none\nA=2\nB=3\ntwo\n')).map(({ env }) => ({ ...env }));
  expect([first?.A, first?.B, second?.A, second?.B]).toEqual(['1', undefined, '2', '3']);
});

it('takes a variable that doubles itself for unknown', async () => {
  const [command] = await commands(`A=x\n${'A=$A$A\n'.repeat(60)}geth $A`);
  expect(command?.argv).toEqual(['geth', UNKNOWN]);
});

it('follows 10,000 statements, and no part of a longer script', async () => {
  expect(await commands('geth\n'.repeat(10_000))).toHaveLength(10_000);
  expect(await commands('geth\n'.repeat(10_001))).toEqual([]);
});

it.each([
  ['cat <<END-1\na\nEND-1', 'geth'],
  ['cat <<<word', 'geth'],
  ['((a = b << c))', 'geth'],
  ['cat <<EOF', 'cat'],
])('after %j and geth, the last program is %s', async (script, program) => {
  expect((await commands(`${script}\ngeth\n`)).at(-1)?.argv[0]).toBe(program);
});
