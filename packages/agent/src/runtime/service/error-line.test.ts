import { expect, it } from 'vitest';
import { lastWords } from '../../host/run-command.ts';
import { errorLine, errorLines } from './error-line.ts';

it.each([
  [['start', 'panic: L0: file unknown', 'goroutine 1 [running]:', 'main.main()', '\tmain.go:12 error +0x1d'], 1],
  [['INF starting', 'ERROR: While parsing config: toml: expected =', 'bye'], 1],
  [['panic: bad data', 'node starts'], 0],
  [['one', 'two'], 1],
])('picks the most useful line of %o', (lines, index) => {
  expect(errorLine(lines)).toBe(lines[index]);
});

it('is undefined for empty output', () => {
  expect(errorLine([])).toBeUndefined();
});

const stack = Array.from({ length: 40 }, (_, index) => `\tmain.go:${index}`);
const panicked = ['opening the database', 'panic: L0: file 48 is unknown', '', 'goroutine 1 [running]:', ...stack];

it.each([
  ['a panic from its cause on, however long the stack below it', panicked, 5, panicked.slice(1, 6)],
  ['the last lines where no panic is', ['one', 'two', 'three'], 2, ['two', 'three']],
  ['all where a panic is among the last', ['one', 'panic: x', 'bye'], 20, ['one', 'panic: x', 'bye']],
  ['nothing of an empty log', [], 20, []],
])('selects from a log %s', (_, lines, most, reported) => {
  expect(errorLines(lines, most)).toEqual(reported);
});

const flags = Array.from({ length: 300 }, (_, index) => `      --option-${index} string   what to do on error`);
const COBRA = ['Usage:', '  gaiad start [flags]', '', 'Flags:', ...flags, 'Global Flags:', '  -l, --log  fatal|panic'];

it.each([
  ['Error: libwasmvm is 2.1.0, and this build needs 2.2.0', COBRA],
  ['Error: in a log without indentation', COBRA.map((line) => line.trim())],
  ['unknown command "strat"', [...COBRA, 'Use "gaiad [command] --help" for more information about a command.']],
  ['--home is required', ['Usage of noded:', '  -home string', '    \tfatal if it is missing']],
  ['Incorrect Usage. flag provided but not defined: -x', ['', 'NAME:', '   geth', 'GLOBAL OPTIONS:', ...flags]],
  ["unexpected argument '--x'", ['', 'Usage: reth node [OPTIONS]', '', "For more information, try '--help'."]],
])('finds %j before and after a usage text', (cause, usage) => {
  expect(errorLine(['starting', cause, ...usage])).toBe(cause);
  expect(errorLines(['starting', cause, ...usage], 20)).toContain(cause);
  expect(errorLine([...usage, cause])).toBe(cause);
  expect(lastWords([cause, ...usage].join('\n'))).toBe(` (${cause})`);
});

it('keeps a usage text if nothing else was printed', () => {
  expect(errorLine(['usage: start.sh HOME'])).toBe('usage: start.sh HOME');
});
