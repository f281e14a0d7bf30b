import type { Command } from 'commander';
import { addDiscoveryOptions, answersOf, type DiscoveryFlags } from '../discovery/discovery-options.ts';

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
