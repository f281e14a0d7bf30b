import { z } from 'zod';
import { keepingSpelling } from '../yaml/typed-scalar.ts';

const FLAG = /^--?[^\s=-][^\s=]*$/;
const NOT_A_FLAG = 'must be a flag without its value, such as --cache';

const argsFields = z.strictObject({
  set: z
    .record(z.string(), z.union([keepingSpelling(z.string().max(4000)), z.number(), z.boolean()]))
    .optional()
    .describe('Flags to add or change, such as `--cache: 4096`. `true` adds a flag that takes no value.'),
  remove: z
    .array(z.string().regex(FLAG, NOT_A_FLAG))
    .optional()
    .describe('Flags to remove, with their values. The word after a flag is its value unless it starts with `-`.'),
  replace: z
    .array(z.string({ error: 'must be text: put a number in quotes' }).max(4000))
    .min(1)
    .max(500)
    .optional()
    .describe('The whole list of arguments. Cannot be combined with `set` or `remove`.'),
});
export type ArgsChange = z.infer<typeof argsFields>;

const argsSchema = argsFields.superRefine(({ set = {}, remove = [], replace }, context) => {
  const refuse = (path: string[], message: string) => context.addIssue({ code: 'custom', path, message });
  const flags = Object.keys(set);
  const changesFlags = flags.length + remove.length > 0;
  if (replace !== undefined && changesFlags) refuse(['replace'], 'cannot be combined with "set" or "remove"');
  if (replace === undefined && !changesFlags) refuse([], 'must have "set", "remove" or "replace"');
  for (const flag of flags) {
    if (!FLAG.test(flag)) refuse(['set', flag], NOT_A_FLAG);
    const value = set[flag];
    if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
      refuse(['set', flag], 'is a number that would lose digits: quote it');
    }
    if (remove.includes(flag)) refuse(['set', flag], 'is also listed in "remove"');
  }
});

export const containerChangeSchema = z
  .strictObject({
    args: argsSchema.describe("Changes to the container's arguments, which Compose calls `command`."),
  })
  .describe('Changes to the container besides its image. A rollback reverts them. Only for nodes in Docker.');

/** The protocol's `ArgsChange`. */
export interface WireArgsChange {
  readonly replace: boolean;
  readonly args: string[];
  readonly set: { readonly name: string; readonly value?: string }[];
  readonly remove: string[];
}

export function wireArgsChange({ set = {}, remove = [], replace }: ArgsChange): WireArgsChange {
  return {
    replace: replace !== undefined,
    args: replace ?? [],
    set: Object.entries(set).map(([name, value]) => (value === true ? { name } : { name, value: String(value) })),
    remove,
  };
}
