import type { Command } from 'commander';
import { buildProgram } from '../app/program.ts';
import { fullName } from '../command/help.ts';
import type { CliContext } from '../core/cli-context.ts';

const SILENT: CliContext = {
  env: {},
  out: { write: () => undefined },
  err: { write: () => undefined },
  fetch,
  now: () => new Date(),
  interrupted: new AbortController().signal,
};

const HEAD = `# hoodctl

Generated from the CLI by \`npm run generate\`. Do not edit.
`;

/** The Markdown reference: the `--help-all` output of every command on one page. */
export function commandReference(): string {
  const program = buildProgram(SILENT, () => undefined).setOptionValue('helpAll', true);
  return `${[HEAD, ...sections(program, 2)].join('\n').trimEnd()}\n`;
}

function sections(command: Command, level: number): string[] {
  const name = fullName(command);
  const own = `${'#'.repeat(level)} ${name}\n\n\`\`\`text\n${helpOf(command)}\n\`\`\`\n`;
  return [own, ...command.commands.flatMap((child) => sections(child, Math.min(level + 1, 4)))];
}

/** With the examples: they are written when help is shown, not part of `helpInformation()`. */
function helpOf(command: Command): string {
  let text = '';
  command.configureOutput({
    writeOut: (part) => {
      text += part;
    },
  });
  command.configureHelp({ helpWidth: 100 });
  command.outputHelp();
  return text.trimEnd();
}
