import { isDeepStrictEqual } from 'node:util';
import { type ConfigValue, isList } from '../../../../config-edits/formats/config-syntax.ts';
import { RuntimeError } from '../../../contract/runtime-adapter.ts';
import type { ArgsChange } from '../../../contract/service-definition.ts';
import { changedArgs } from '../../clone/container-args.ts';
import { type ComposeProject, scalarOf } from './compose-project.ts';
import { escapeDollars, expand, type Variables } from './interpolation.ts';

const WORD = /(?:\$\{[^}]*\}|"(?:[^"\\]|\\.)*"|'[^']*'|\\.|\S)+/gs;

/**
 * Makes the same change in the service's `command` as in the container, so that its variables stay variables.
 * @param args the container's arguments before and after the change
 * @throws RuntimeError `arguments_refused`
 */
export function setComposeCommand(
  project: ComposeProject,
  change: ArgsChange,
  args: { readonly before: readonly string[]; readonly after: readonly string[] },
): void {
  const command = project.settings(['command']).at(-1) ?? null;
  const edited =
    command === null || 'replace' in change ? args.after.map(escapeDollars) : editedCommand(command, change);
  const { variables } = project;
  // A command that differs from the container's has edits that the operator has not applied yet, and they are kept.
  const wasTrue = isDeepStrictEqual(argsOf(command, variables), args.before);
  if (wasTrue && !isDeepStrictEqual(argsOf(edited, variables), args.after)) {
    throw new RuntimeError(
      'arguments_refused',
      `a flag to change comes from a variable in the Compose project ${project.directory}: write it out in "command" first`,
    );
  }
  if (!isDeepStrictEqual(argsOf(command, variables), argsOf(edited, variables))) project.set(['command'], edited);
}

function editedCommand(command: ConfigValue, change: ArgsChange): ConfigValue {
  if (isList(command))
    return changedArgs(
      command.map((word) => scalarOf(word) ?? ''),
      change,
      escapeDollars,
    );
  const quote = (text: string) => (/^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'"'"'`)}'`);
  return changedArgs(scalarOf(command)?.match(WORD) ?? [], change, (text) => escapeDollars(quote(text))).join(' ');
}

/** Compose substitutes variables first, and then splits a string as a shell would. */
function argsOf(command: ConfigValue, variables: Variables): string[] {
  if (isList(command)) return command.map((word) => expand(scalarOf(word) ?? '', variables));
  const words = expand(scalarOf(command) ?? '', variables).match(WORD) ?? [];
  return words.map((word) =>
    word.replaceAll(
      /"((?:[^"\\]|\\.)*)"|'([^']*)'|\\(.)/gs,
      (_, double, single, escaped) => double?.replaceAll(/\\(.)/gs, '$1') ?? single ?? escaped,
    ),
  );
}
