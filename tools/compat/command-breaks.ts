import { compareEntries, lostValues, removed } from './differences.ts';

/** A flag or a positional argument. */
interface Input {
  readonly mandatory: boolean;
  readonly value: 'none' | 'optional' | 'required';
  readonly variadic: boolean;
  readonly choices?: string[] | undefined;
  readonly default?: unknown;
}

export interface CommandShape {
  readonly aliases: string[];
  /** Under both the long and the short name. */
  readonly flags: Record<string, Input>;
  /** By position, from 1. */
  readonly arguments: Record<string, Input>;
}

interface CommanderInput {
  readonly required: boolean;
  readonly variadic: boolean;
  readonly argChoices?: string[];
  readonly defaultValue?: unknown;
}

/** The part of commander's Command that is read here. */
export interface CommanderCommand {
  name(): string;
  aliases(): string[];
  readonly commands: CommanderCommand[];
  readonly options: (CommanderInput & { long?: string; short?: string; optional: boolean; mandatory: boolean })[];
  readonly registeredArguments: CommanderInput[];
}

/** A command and all below it, by full name. */
export function describeCommands(command: CommanderCommand, parents: string[] = []): Record<string, CommandShape> {
  const path = [...parents, command.name()];
  const input = (it: CommanderInput, mandatory: boolean, value: Input['value']): Input => ({
    mandatory,
    value,
    variadic: it.variadic,
    choices: it.argChoices,
    default: it.defaultValue,
  });
  const flags = command.options.flatMap((option) => {
    const value = option.required ? 'required' : option.optional ? 'optional' : 'none';
    const names = [option.long, option.short].filter((name) => name !== undefined);
    return names.map((name) => [name, input(option, option.mandatory, value)]);
  });
  const positional = command.registeredArguments.map((it, index) => [index + 1, input(it, it.required, 'required')]);
  const shape: CommandShape = {
    aliases: command.aliases(),
    flags: Object.fromEntries(flags),
    arguments: Object.fromEntries(positional),
  };
  return Object.assign({ [path.join(' ')]: shape }, ...command.commands.map((child) => describeCommands(child, path)));
}

/** Changes after which a command line that worked fails or means something else. */
export function commandBreaks(before: CommandShape, after: CommandShape, command: string): string[] {
  return [
    ...removed(before.aliases, after.aliases, (alias) => `${command}: alias ${alias}`),
    ...inputBreaks(before.flags, after.flags, (flag) => `${command} ${flag}`),
    ...inputBreaks(before.arguments, after.arguments, (position) => `${command}: argument ${position}`),
  ];
}

function inputBreaks(
  before: Record<string, Input>,
  after: Record<string, Input>,
  name: (key: string) => string,
): string[] {
  const newlyRequired = Object.keys(after).filter((key) => after[key]?.mandatory && !before[key]?.mandatory);
  return [
    ...compareEntries(before, after, name, valueBreaks),
    ...newlyRequired.map((key) => `${name(key)} is now required`),
  ];
}

function valueBreaks(before: Input, after: Input, name: string): string[] {
  const breaks = before.default === undefined ? [] : lostValues(before.default, after.default, `${name}: default`);
  const valueBecameOptional = before.value === 'required' && after.value === 'optional';
  if (!valueBecameOptional) breaks.push(...lostValues(before.value, after.value, `${name}: value`));
  if (before.variadic && !after.variadic) breaks.push(`${name} no longer takes several values`);
  if (after.choices && !before.choices) breaks.push(`${name} now takes only ${after.choices.join(', ')}`);
  if (after.choices && before.choices)
    breaks.push(...removed(before.choices, after.choices, (choice) => `${name}: choice ${choice}`));
  return breaks;
}
