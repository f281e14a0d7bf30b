#!/usr/bin/env node
import { oneLine, printable } from '@hoodcloud/domain/text/printable';
import { Command, CommanderError } from 'commander';
import { type Logger, pino } from 'pino';
import { AGENT_VERSION } from '../connection/agent-version.ts';
import { AgentError, describeError, errnoOf } from '../errors/agent-error.ts';
import { SUPERVISE } from '../runtime/process/supervisor-command.ts';
import { addEnrollCommand } from './enroll-command.ts';
import { addDiscoverCommand, addHostCommands } from './host-commands.ts';
import { loadConfig, loadNodeConfig, type NodeFlags } from './load-config.ts';
import { addLocalCommands } from './local-commands.ts';

process.noDeprecation = true; // operators can do nothing about deprecation warnings from libraries

const DEFAULT_CONFIG = '/etc/hoodcloud/agent.yaml';

/** Every other error exits with 1. */
const EXIT_CODES: Readonly<Record<string, number>> = { invalid_config: 2, unknown_component: 2, not_agreed: 3 };

const EXAMPLE = `
The configuration file describes what runs on this host, and how. For example:

  control_plane:
    address: gateway.example.org:9090
    tls: {}                          # omit only for a development gateway without TLS
  state_dir: /var/lib/hoodcloud
  allow_http_hosts: []               # hosts from which plain http downloads are allowed
  components:
    - binary_name: cometbft          # the name used in upgrade manifests
      install_path: /usr/local/bin/cometbft
      data_dir: /var/lib/cometbft    # backups are kept in its .upgrade-backup
      config_roots: [/var/lib/cometbft/config]   # upgrades write configs only here
      metrics_url: http://127.0.0.1:26660/metrics
      runtime: { type: systemd, unit: cometbft.service }
      # or, without systemd, supervised by the agent itself:
      # runtime:
      #   type: process
      #   command: [/usr/local/bin/cometbft, start, --home, /var/lib/cometbft]
      # or a container (omit install_path):
      # runtime: { type: docker, container: cometbft }
  # nodes:                           # nodes of further chains, each joined with --node NAME
  #   - { name: osmosis, components: [...] }

The line from \`hoodctl join-command\` writes this file and joins. To join manually, with a token from \`hoodctl node join-token\`:

  $ hoodcloud-agent join --token TOKEN
  $ systemctl start hoodcloud-agent   # without its unit: hoodcloud-agent run
`;

const program = new Command('hoodcloud-agent')
  .description('Upgrades the blockchain nodes on this host for the control plane, and rolls back if that fails.')
  .version(AGENT_VERSION)
  .exitOverride() // usage errors exit with 2, because 1 means that the work failed
  .showHelpAfterError('(hoodcloud-agent --help shows an example of the configuration)')
  .addHelpText('after', EXAMPLE);

const withConfig = (name: string, description: string) =>
  program
    .command(name)
    .description(description)
    .option('-c, --config <file>', "the agent's configuration", DEFAULT_CONFIG);

const withNode = (name: string, description: string) =>
  withConfig(name, description).option(
    '--node <name>',
    'on a host with several nodes: its name in the configuration, or "default" for the top-level components',
  );

addEnrollCommand(withConfig);
addHostCommands(withConfig, withNode);

withNode('join', 'exchange a one-time token for the credential of this host')
  .requiredOption('-t, --token <token>', 'a one-time token from `hoodctl node join-token`')
  .action(async (options: NodeFlags & { token: string }) => {
    const { joinHost } = await import('../app/membership.ts');
    await joinHost(
      await loadConfig(options.config),
      options.token,
      (line) => console.log(printable(line)),
      options.node,
    );
  });

withConfig('run', 'connect to the control plane, report node status and run upgrades (for a service manager)').action(
  async (options: { config: string }) => {
    const config = await loadConfig(options.config);
    const ending = new AbortController();
    for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => ending.abort());
    const { runAgent } = await import('../app/run-host.ts');
    await runAgent(config, agentLog(), ending.signal);
    process.exit(0); // the next start finishes an upgrade that is in progress
  },
);

withNode('start-node', 'start a component that was stopped or kept down')
  .argument('<binary_name>')
  .option('--force', 'start it although another node may be running with its validator key', false)
  .action(async (binaryName: string, options: NodeFlags & { force: boolean }) => {
    const { nodeStart } = await import('../app/node-commands.ts');
    await nodeStart(await loadNodeConfig(options, binaryName), binaryName, options.force, (line) =>
      process.stderr.write(`${oneLine(line)}\n`),
    );
  });

withNode('stop-node', 'stop a component; it stays stopped, even after an upgrade')
  .argument('<binary_name>')
  .option('--supervisor', 'also stop its supervisor (runtime type process)', false)
  .action(async (binaryName: string, options: NodeFlags & { supervisor: boolean }) => {
    const { nodeStop } = await import('../app/node-commands.ts');
    await nodeStop(await loadNodeConfig(options, binaryName), binaryName, options.supervisor, (line) =>
      process.stderr.write(`${oneLine(line)}\n`),
    );
  });

withNode('leave', 'leave the control plane: remove the credential and the holds that keep nodes stopped in upgrades')
  .option('--force', 'leave even during an upgrade, which then stays unfinished', false)
  .option('--keep-credential', 'keep the credential, so that a reinstalled agent is the same node', false)
  .action(async ({ config, ...options }: NodeFlags & { force: boolean; keepCredential: boolean }) => {
    const { leaveHost } = await import('../app/membership.ts');
    await leaveHost(await loadConfig(config), options, (line) => console.log(printable(line)));
  });

addLocalCommands(withNode);
addDiscoverCommand(program);

program
  .command('self-upgrade', { hidden: true })
  .option('-c, --config <file>', "the agent's configuration", DEFAULT_CONFIG)
  .action(async (options: { config: string }) => {
    const { upgradeAgent } = await import('../app/upgrade-agent.ts');
    await upgradeAgent(await loadConfig(options.config), agentLog());
  });

program
  .command('replace-installed', { hidden: true })
  .option('--even-if-armed', 'also while a node is armed for a fork', false)
  .action(async ({ evenIfArmed }: { evenIfArmed: boolean }) => {
    const { replaceAgent } = await import('../app/enroll/replace-agent.ts');
    process.stdout.write(`${await replaceAgent(await loadConfig(DEFAULT_CONFIG), evenIfArmed)}\n`);
  });

program
  .command(SUPERVISE, { hidden: true })
  .argument('<folder>')
  .action(async (folder: string) => {
    const { Supervisor } = await import('../runtime/process/supervisor.ts');
    await Supervisor.run(folder);
  });

function agentLog(): Logger {
  return pino({ level: process.env.HOODCLOUD_LOG_LEVEL ?? 'info' }, pino.destination(2));
}

/** A function, because the shipped bundle is CommonJS, which has no top-level await. Unexpected errors crash it. */
async function main(): Promise<void> {
  try {
    await program.parseAsync();
  } catch (error) {
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? 0 : 2; // commander has already printed the error
      return;
    }
    if (errnoOf(error) === 'EACCES') {
      console.error(`hoodcloud-agent: ${describeError(error).message}: run it as root`);
      process.exitCode = 1;
      return;
    }
    if (!(error instanceof AgentError)) throw error;
    console.error(`hoodcloud-agent: ${printable(error.message).replaceAll(/\n(?! )/g, '\n  ')}`);
    process.exitCode = EXIT_CODES[error.code] ?? 1;
    // The request to Docker stays open for as long as the node hangs, and would keep this command from ending.
    if (error.code === 'stop_overrun') process.exit();
  }
}

void main();
