import { printable } from '@hoodcloud/domain/text/printable';
import type { Command } from 'commander';
import type { RefreshOptions, RefreshParts } from '../app/enroll/refresh-host.ts';
import { addDiscoveryOptions, answersOf, type DiscoveryFlags } from '../discovery/discovery-options.ts';
import type { NodeFlags } from './load-config.ts';

interface HostFlags extends DiscoveryFlags {
  readonly input?: boolean;
  readonly installer?: string;
}

const REFRESH_HELP = `
Only the fields that the host contradicts are changed, and the previous file is kept as agent.yaml.bak. The agent is
restarted, but no node is. A new node needs a token: a line from \`hoodctl join-command\` adds it and does all of this too.

Exit codes: 0 done; 1 refused or failed; 2 invalid arguments or configuration; 3 a difference remains that needs you.
`;

type NewCommand = (name: string, description: string) => Command;

/** `hoodcloud-agent refresh` and `move-out` */
export function addHostCommands(withConfig: NewCommand, withNode: NewCommand): void {
  const refresh = withConfig(
    'refresh',
    'update agent.yaml after a unit, path or port has changed or a node was removed',
  )
    .option('--dry-run', 'only show what has changed', false)
    .option('--remove <service>', 'stop managing this unit or container (repeatable)', (name, names: string[] = []) => [
      ...names,
      name,
    ])
    .option('--no-input', 'refuse instead of asking when discovery is unsure')
    .addHelpText('after', REFRESH_HELP);
  addDiscoveryOptions(refresh).action(async (flags: HostFlags & RefreshOptions) => {
    const { refreshHost, UNCHANGED } = await import('../app/enroll/refresh-host.ts');
    const parts = await liveParts(flags);
    if (!(await refreshHost({ ...flags, answers: answersOf(flags) }, parts))) parts.say(UNCHANGED);
  });
  withNode('move-out', 'stop a node for good on this host, so that `hoodctl node move` can move it to another')
    .option('--definition-deleted', "confirm that nothing is left that creates the node's containers", false)
    .addHelpText(
      'after',
      '\nExit codes: 0 moved out; 1 refused or failed; 3 stopped, but it can still be started here.\n',
    )
    .action(async ({ config, node, definitionDeleted }: NodeFlags & { definitionDeleted: boolean }) => {
      const { moveOut } = await import('../app/enroll/move-out.ts');
      await moveOut(config, node, await liveParts({}), definitionDeleted);
    });
}

/** This host, its agent and its terminal. */
export async function liveParts(flags: HostFlags): Promise<RefreshParts> {
  const { systemdAgentService } = await import('../app/enroll/agent-service.ts');
  const { discoverHost } = await import('../discovery/discover-host.ts');
  const { terminalAsk } = await import('../discovery/terminal-ask.ts');
  const { readHost } = await import('../host-changes/read-host.ts');
  return {
    discover: (answers = answersOf(flags)) => {
      const ask = flags.input ? terminalAsk() : undefined;
      return discoverHost({ answers, ...(ask && { ask }) });
    },
    readHost: (components) => readHost(components, 'thorough'),
    service: systemdAgentService(flags.installer),
    say: (line) => console.log(printable(line)),
  };
}

const HELP = `
Examines systemd units, containers and processes. It changes nothing, and needs no configuration. Where it is unsure, it
prints a question with the flag that answers it.

  $ hoodcloud-agent discover
  $ hoodcloud-agent discover --skip old-geth --answer gaiad:type=validator
  $ hoodcloud-agent discover --json | jq '.nodes[].components[].config'

Exit codes: 0 nodes were found; 1 none were found; 2 invalid arguments; 3 there are open questions.
`;

export function addDiscoverCommand(program: Command): void {
  addDiscoveryOptions(program.command('discover').description('show the nodes that run on this host'))
    .option('--json', 'print JSON', false)
    .addHelpText('after', HELP)
    .action(async (flags: DiscoveryFlags & { json: boolean }) => {
      const { discoverHost } = await import('../discovery/discover-host.ts');
      const { describeDiscovery, discoveryJson } = await import('../discovery/discovery-text.ts');
      const discovery = await discoverHost({ answers: answersOf(flags) });
      console.log(flags.json ? discoveryJson(discovery) : describeDiscovery(discovery));
      process.exitCode = discovery.questions.length > 0 ? 3 : discovery.nodes.length > 0 ? 0 : 1;
    });
}
