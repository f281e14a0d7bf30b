import { expect, it } from 'vitest';
import { DemoUsageError, parseDemoArguments } from './demo-arguments.ts';

it('keeps running and writes no report by default', () => {
  expect(parseDemoArguments([])).toEqual({ exit: false, report: null, reset: false, standIn: false });
  expect(parseDemoArguments(['--exit', '--report', 'out.json'])).toMatchObject({ exit: true, report: 'out.json' });
});

it('rejects an unknown option and prints the usage', () => {
  expect(() => parseDemoArguments(['--rest'])).toThrow(DemoUsageError);
  expect(() => parseDemoArguments(['--rest'])).toThrow('--reset');
});
