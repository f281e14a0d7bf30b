import { type AddHelpTextContext, type Command, Help } from 'commander';

const WHAT_TO_ROLL_OUT = '--file --chain --type --strategy --batch-size';

/** The flags or subcommands that `--help` describes where all of them would not fit a screen. */
const COMMON: Readonly<Record<string, string>> = {
  hoodctl: 'overview upcoming upgrade rollout node incident',
  'hoodctl upgrade': '--component --type --release-url --file --image --checksum --migration --yes',
  'hoodctl rollout': 'status nodes logs list pause resume cancel rollback retry',
  'hoodctl rollout plan': `${WHAT_TO_ROLL_OUT} --upgrade --save`,
  'hoodctl rollout create': `${WHAT_TO_ROLL_OUT} --upgrade --start --watch`,
  'hoodctl group': 'plan create start status list rollback',
  'hoodctl group plan': `${WHAT_TO_ROLL_OUT} --component --policy --host-by-host`,
  'hoodctl group create': `${WHAT_TO_ROLL_OUT} --component --policy --host-by-host --start --watch`,
  'hoodctl node': 'list show why history logs hold release remove',
};

/** The command as it is typed, such as `hoodctl rollout status`. */
export function fullName(command: Command): string {
  return command.parent ? `${fullName(command.parent)} ${command.name()}` : command.name();
}

/** For `addHelpText`: `brief` follows `--help`, and `full` follows `--help-all`. */
export function helpText(full: string, brief = ''): (context: AddHelpTextContext) => string {
  return ({ command }) => (command.optsWithGlobals().helpAll ? full : brief);
}

/** Shortens only the text, so that completion and "did you mean" still know every name. */
export function formatHelp(command: Command, full: Help): string {
  const common = COMMON[fullName(command)]?.split(' ');
  if (!common || command.optsWithGlobals().helpAll) return Help.prototype.formatHelp.call(full, command, full);
  const short = Object.assign(new Help(), full, {
    visibleOptions: () => command.options.filter(({ long = '' }) => common.includes(long)),
    visibleCommands: () => command.commands.filter((one) => common.includes(one.name())),
    subcommandTerm: (one: Command) => one.name(),
  });
  const others = command.commands.filter((one) => !common.includes(one.name()));
  const groups = full.groupItems(others, others, (one) => one.helpGroup() || 'More commands:');
  const width = Math.max(...[...groups.keys()].map(({ length }) => length));
  return [
    Help.prototype.formatHelp.call(short, command, short),
    ...[...groups].map(([title, all]) => full.formatItem(title, width, all.map((one) => one.name()).join(', '), full)),
    ...(groups.size > 0 ? [''] : []),
    `For everything else, run: ${fullName(command)} --help-all\n`,
  ].join('\n');
}
