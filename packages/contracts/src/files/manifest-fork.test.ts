import { expect, it } from 'vitest';
import { z } from 'zod';
import { forkOf, manifestForkSchema } from './manifest-fork.ts';
import { FileFormatError, parseYamlFile } from './yaml-file.ts';

const read = (fork: string) =>
  forkOf(parseYamlFile('v2.yaml', `fork: ${fork}\n`, z.object({ fork: manifestForkSchema })).fork);

function problemsOf(fork: string): readonly string[] {
  try {
    read(fork);
    return [];
  } catch (error) {
    if (error instanceof FileFormatError) return error.problems;
    throw error;
  }
}

it.each(['v19', '2.0', 'V2 Lambda', 'Gravity-DEX', 'v2/ü +1'])('keeps the plan name %s as written', (plan) => {
  expect(read(`{ plan: "${plan}", height: 500 }`)).toEqual({ plan, height: 500 });
});

it('reads a halt height', () => {
  expect(read('{ halt_height: 500 }')).toEqual({ plan: null, height: 500 });
});

it.each([
  ['{}', /plan.*missing/],
  ['{ height: 500 }', /plan.*or halt_height alone/],
  ['{ plan: v2 }', /height.*missing/],
  ['{ plan: v2, halt_height: 500 }', /plan.*cannot be combined with halt_height/],
  ['{ height: 499, halt_height: 500 }', /height.*cannot be combined with halt_height/],
  ['{ halt_height: true }', /halt_height.*whole number/],
  ['{ plan: v2, height: 0 }', /height.*whole number/],
  ['{ plan: v2, height: 1.5 }', /height.*whole number/],
  ['{ plan: "", height: 500 }', /plan.*name of the plan/],
  ['{ plan: "v2 ", height: 500 }', /plan.*spaces at its ends/],
  ['{ plan: "v\\0", height: 500 }', /plan.*control characters/],
])('refuses %s with file, line and field', (fork, problem) => {
  const problems = problemsOf(fork);
  expect(problems).toEqual([expect.stringMatching(problem)]);
  expect(problems[0]).toMatch(/^v2\.yaml:1/);
});
