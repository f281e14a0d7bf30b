import { readFile } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { EnrollOptions } from '../app/enroll/enroll-host.ts';
import { addDiscoveryOptions, answersOf, type DiscoveryFlags } from '../discovery/discovery-options.ts';
import { liveParts } from './host-commands.ts';

interface EnrollFlags extends DiscoveryFlags, Omit<EnrollOptions, 'token' | 'labels' | keyof DiscoveryFlags> {
  readonly tokenFile: string;
  readonly label?: Record<string, string>;
  readonly input: boolean;
  readonly installer?: string;
}

const HELP = `
The line from \`hoodctl join-command\` downloads the agent and runs this command; append flags to that line. An existing
agent.yaml is kept, no node is restarted, and a later run adds new nodes and applies changes as \`refresh\` does.

Exit codes: 0 the host has joined; 1 refused or failed; 2 invalid arguments or configuration; 3 discovery is unsure or
found no node, so nothing was changed.
`;

/** `hoodcloud-agent enroll` */
export function addEnrollCommand(withConfig: (name: string, description: string) => Command): void {
  const command = withConfig('enroll', 'discover the nodes on this host, write agent.yaml, join and start the agent')
    .requiredOption('--gateway <host:port>', 'the address of the gateway')
    .requiredOption('--token-file <file>', 'a file with the token from `hoodctl join-command`, or - for stdin')
    .option('--ca-file <file>', "the CA of the gateway's certificate (default: the public CAs)")
    .option('--cert-file <file>', 'absolute path of a client certificate, if the gateway requires one')
    .option('--key-file <file>', 'absolute path of its private key')
    .option('--name <name>', "the node's name (default: the host name); with several nodes, their prefix", nodeName)
    .option('--label <name=value>', "a label for the host's nodes; may be repeated", label)
    .option('--observe', 'join read-only: the agent refuses every change', false)
    .option('--dry-run', 'only show what was found', false)
    .option('--no-input', 'refuse instead of asking when discovery is unsure')
    .option('--state-dir <directory>', 'the state_dir of a new agent.yaml', '/var/lib/hoodcloud')
    .option('--reconnect-only', "only switch a joined host to this gateway's address and CA")
    .addOption(new Option('--installer <file>').hideHelp())
    .addHelpText('after', HELP);
  addDiscoveryOptions(command);
  command.action(async (flags: EnrollFlags) => {
    const token = (
      flags.tokenFile === '-' ? await text(process.stdin) : await readFile(flags.tokenFile, 'utf8')
    ).trim();
    const { enrollHost } = await import('../app/enroll/enroll-host.ts');
    await enrollHost({ ...flags, token, labels: flags.label ?? {}, answers: answersOf(flags) }, await liveParts(flags));
  });
}

function nodeName(name: string): string {
  if (/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/.test(name)) return name;
  throw new InvalidArgumentError('It must be up to 100 letters, digits, ".", "_" and "-".');
}

function label(pair: string, before: Record<string, string> = {}): Record<string, string> {
  const at = pair.indexOf('=');
  if (at < 1) throw new InvalidArgumentError('It must be name=value.');
  return { ...before, [pair.slice(0, at)]: pair.slice(at + 1) };
}
