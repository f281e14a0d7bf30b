import type { Command } from 'commander';
import type { RollbackOptions } from '../local-cli/rollback/rollback-command.ts';
import { processTerminal } from '../local-cli/rollback/terminal.ts';
import { historyText } from '../local-cli/status/history-text.ts';
import { loadConfig, loadNodeConfig, type NodeFlags } from './load-config.ts';

type WithConfig = (name: string, description: string) => Command;

/** Adds the local commands, which work without the control plane and whether or not the agent is running. */
export function addLocalCommands(withConfig: WithConfig): void {
  withConfig('status', 'show the running versions and checksums, holds, open attempts and last contact')
    .option('--json', 'print JSON', false)
    .addHelpText('after', STATUS_HELP)
    .action(async ({ config, node, json }: NodeFlags & { json: boolean }) => {
      const { hostStatus } = await import('../local-cli/across-nodes.ts');
      const status = await hostStatus(await loadConfig(config), node);
      processTerminal.out(json ? JSON.stringify(status.json, null, 2) : status.text);
    });

  withConfig('doctor', 'check that this host is ready for upgrades, and suggest fixes')
    .option('--json', 'print the findings as JSON', false)
    .addHelpText('after', DOCTOR_HELP)
    .action(async ({ config, node, json }: NodeFlags & { json: boolean }) => {
      const { doctorText } = await import('../local-cli/doctor/doctor.ts');
      const { hostFindings } = await import('../local-cli/across-nodes.ts');
      const findings = await hostFindings(await loadConfig(config), node);
      processTerminal.out(json ? JSON.stringify(findings, null, 2) : doctorText(findings));
      if (findings.some(({ verdict }) => verdict === 'trouble')) process.exitCode = 1;
    });

  withConfig('history', 'show the upgrade attempts on this host, with their outcomes, logs and backups')
    .argument('[binary_name]', 'show only this component')
    .option('--logs <attempt>', 'print the log of the version that failed in this attempt')
    .option('--json', 'print JSON', false)
    .addHelpText('after', HISTORY_HELP)
    .action(async (component: string | undefined, { config, node, logs, json }: HistoryFlags) => {
      const { hostAttemptLog, hostHistory } = await import('../local-cli/across-nodes.ts');
      const loaded = await loadConfig(config);
      if (logs !== undefined) return processTerminal.out(await hostAttemptLog(loaded, logs, node));
      const attempts = await hostHistory(loaded, node, component);
      processTerminal.out(json ? JSON.stringify(attempts, null, 2) : historyText(attempts));
    });

  addRollback(withConfig);
  addCheckpoints(withConfig);
}

interface HistoryFlags extends NodeFlags {
  readonly logs?: string;
  readonly json: boolean;
}

function addRollback(withConfig: WithConfig): void {
  withConfig('rollback', 'restore the version and configs from before the latest upgrade, using the local backup')
    .argument('[binary_name]', 'the component; required if the host has several')
    .option('--attempt <id>', 'restore the state from before this attempt (see `history`) instead of the latest')
    .option('--keep-data', 'start the earlier version on the chain data as it is, instead of its checkpoint', false)
    .option('--clear-halt-height', 'do not restore the halt height of a fork that was called off', false)
    .option('-y, --yes', 'do not ask for confirmation', false)
    .option('--acknowledge-state-risk', 'with --yes, roll back although the upgrade was a fork', false)
    .option('--dry-run', 'only show what would be done', false)
    .option('--json', 'print the result (with --dry-run the plan) as JSON', false)
    .addHelpText('after', ROLLBACK_HELP)
    .action(async (component: string | undefined, options: RollbackFlags) => {
      const { rollbackCommand } = await import('../local-cli/rollback/rollback-command.ts');
      const wanted = { ...options, component: component ?? null, attempt: options.attempt ?? null };
      process.exitCode = await rollbackCommand(await loadNodeConfig(options, component), wanted, processTerminal);
    });
}

type RollbackFlags = NodeFlags & Omit<RollbackOptions, 'component' | 'attempt'> & { readonly attempt?: string };

function addCheckpoints(withConfig: WithConfig): void {
  withConfig('checkpoints', 'show the checkpoints of chain data on this host, or delete one')
    .option('--delete <attempt>', "delete this attempt's checkpoint, or the data that its restore replaced")
    .option('--json', 'print JSON', false)
    .addHelpText('after', CHECKPOINTS_HELP)
    .action(async (flags: NodeFlags & { delete?: string; json: boolean }) => {
      const { selectNodes } = await import('../config/host-nodes.ts');
      const { checkpointsText, deleteCheckpoint, listCheckpoints } = await import(
        '../local-cli/status/checkpoint-list.ts'
      );
      const nodes = selectNodes(await loadConfig(flags.config), flags.node);
      if (flags.delete !== undefined) await deleteCheckpoint(nodes, flags.delete);
      const entries = await listCheckpoints(nodes);
      processTerminal.out(flags.json ? JSON.stringify(entries, null, 2) : checkpointsText(entries));
    });
}

const CHECKPOINTS_HELP = `
A checkpoint is the chain data as it was when an upgrade stopped the node. \`rollback\` restores it. It shares its disk,
and usually its files, with the live data, so it is no backup against a disk failure.

  $ hoodcloud-agent checkpoints
  $ hoodcloud-agent checkpoints --delete ATTEMPT    # free its space now
`;

const STATUS_HELP = `
Reads only this host, so it works while the control plane and the agent are down. "held down" means that an upgrade
prevents the service from starting automatically, for example at boot. If no attempt is open, run \`doctor\` for a fix.

  $ hoodcloud-agent status
  $ hoodcloud-agent status --json | jq '.components[].running'

With several nodes, --json prints one report for each under "nodes", unless --node selects one.
`;

const DOCTOR_HELP = `
Checks the configuration, the credential, the gateway connection and certificate, each component's runtime, directories
and free space, the backup checksums, leftovers from crashes, other tools that could reinstall a different version, and
the clock. It changes nothing. Each problem comes with a suggested fix.

  $ hoodcloud-agent doctor
  $ hoodcloud-agent doctor --json | jq '.[] | select(.verdict != "ok")'

Exit codes: 0 no problems, or only warnings; 1 a problem needs attention; 2 invalid arguments or configuration.
`;

const HISTORY_HELP = `
  $ hoodcloud-agent history
  $ hoodcloud-agent history --logs ATTEMPT    # the last log lines of the version that failed
`;

const ROLLBACK_HELP = `
Works without the control plane or a network, because it restores from the attempt's backup on this host. A rollback
runs and records the same steps as an upgrade. If it is interrupted, the agent finishes it at its next start. If the
earlier version does not stay up, the rollback is undone. An attempt that a crashed agent left open is also rolled back.

  $ hoodcloud-agent rollback --dry-run        # show the plan only
  $ hoodcloud-agent rollback                  # show the plan, confirm, roll back
  $ hoodcloud-agent rollback geth --yes       # one component, without confirmation

Exit codes: 0 the earlier version was restored; 1 it was not (the last line gives the reason); 2 invalid arguments or
configuration; 3 not confirmed, so nothing was changed.
`;
