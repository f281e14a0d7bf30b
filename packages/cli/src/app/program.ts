import { Command, Option } from 'commander';
import { addApiKeyCommands } from '../access/api-key-commands.ts';
import { addGrantCommands } from '../access/grant-commands.ts';
import { addLoginCommand, addWhoamiCommand } from '../access/login-command.ts';
import { addAgentCommands } from '../agents/agent-commands.ts';
import { addApplyCommands } from '../apply/apply-commands.ts';
import { addApprovalCommands } from '../approvals/approval-commands.ts';
import { addChainCommands } from '../chains/chain-commands.ts';
import { actIn } from '../command/command-io.ts';
import { formatHelp, helpText } from '../command/help.ts';
import { warnOfRepeatedFlags } from '../command/repeated-flags.ts';
import { addCompletionCommand } from '../completion/completion-command.ts';
import type { CliContext } from '../core/cli-context.ts';
import type { ExitCode } from '../core/exit-code.ts';
import { addJoinCommands } from '../enrollment/join-commands.ts';
import { addAuditCommand } from '../events/audit-command.ts';
import { addEventsCommand } from '../events/event-commands.ts';
import { addFreezeCommands } from '../freezes/freeze-commands.ts';
import { addGroupCommands } from '../groups/group-commands.ts';
import { addImportCommands } from '../imports/import-commands.ts';
import { addIncidentCommands } from '../incidents/incident-commands.ts';
import { addManifestCommands } from '../manifests/manifest-commands.ts';
import { addNodeCommands } from '../nodes/node-commands.ts';
import { addNotificationCommands } from '../notifications/notification-commands.ts';
import { OUTPUT_FORMATS } from '../output/output.ts';
import { addOverviewCommand } from '../overview/overview-command.ts';
import { addPlanCommands } from '../plans/plan-commands.ts';
import { addPolicyCommands } from '../policies/policy-commands.ts';
import { addPresetCommands } from '../presets/preset-commands.ts';
import { addRolloutCommands } from '../rollouts/rollout-commands.ts';
import { addSigningCommand } from '../signing/signing-command.ts';
import { addUpcomingCommands } from '../upcoming/upcoming-commands.ts';
import { addUpgradeCommand } from '../upgrade/upgrade-command.ts';
import { addUploadCommands } from '../uploads/upload-commands.ts';

const VERSION = '0.4.0';

const AFTER = `
Examples:
  $ hoodctl login --url http://localhost:8080          store the URL and key for later commands
  $ hoodctl node list                                  the fleet and what each node runs
  $ hoodctl signing                                    whether each validator signs
  $ hoodctl upgrade celestia-mocha v1.5.0              find the release, verify it and roll it out
  $ hoodctl rollout pause latest --reason "waiting for the exchange"

Exit codes:
  0 success   1 failed or rejected   2 usage error   3 operator action needed
  4 the plan would change nodes, or files differ   5 timeout   130 interrupted

Environment:
  HOODCLOUD_URL, HOODCLOUD_API_KEY   used instead of what "hoodctl login" stored
  NO_COLOR                           no colours in the full-screen view of --watch`;

/** The whole command tree. Parsing throws CommanderError, commands throw CliError; `ended` gets the exit code. */
export function buildProgram(context: CliContext, ended: (code: ExitCode) => void): Command {
  const program = new Command('hoodctl');
  program
    .description('Upgrades fleets of blockchain nodes in place, batch by batch.')
    .version(VERSION)
    .option('--url <url>', 'the control plane, e.g. http://localhost:8080')
    .option('--api-key <key>', 'the API key; prefer "hoodctl login", which keeps it out of the shell history')
    .addOption(new Option('--output <format>', 'output format').choices(OUTPUT_FORMATS).default('table'))
    .option('--plain', 'with --watch: print lines instead of the full-screen view')
    .option('--help-all', 'display help with every command and flag')
    .configureHelp({ formatHelp })
    .addHelpText('after', helpText(AFTER))
    .showSuggestionAfterError()
    .showHelpAfterError('(run with --help for usage)')
    .exitOverride()
    .configureOutput({
      writeOut: (text) => context.out.write(text),
      writeErr: (text) => context.err.write(text),
    });
  const act = actIn(context, ended);
  program.commandsGroup('Everyday commands:');
  addOverviewCommand(program, act);
  addUpcomingCommands(program, act);
  addUpgradeCommand(program, act);
  addRolloutCommands(program, act);
  addNodeCommands(program, act);
  addIncidentCommands(program, act);
  program.commandsGroup('Monitoring:');
  addSigningCommand(program, act);
  addApprovalCommands(program, act);
  addEventsCommand(program, act);
  addAuditCommand(program, act);
  addNotificationCommands(program, act);
  program.commandsGroup('Hosts and chains:');
  addJoinCommands(program, act);
  addAgentCommands(program, act);
  addChainCommands(program, act);
  addPresetCommands(program, act);
  program.commandsGroup('Releases:');
  addGroupCommands(program, act);
  addPlanCommands(program, act);
  addManifestCommands(program, act);
  addUploadCommands(program, act);
  addImportCommands(program, act);
  program.commandsGroup('Rules:');
  addPolicyCommands(program, act);
  addFreezeCommands(program, act);
  addApplyCommands(program, act);
  program.commandsGroup('Access and setup:');
  addLoginCommand(program, act);
  addWhoamiCommand(program, act);
  addApiKeyCommands(program, act);
  addGrantCommands(program, act);
  addCompletionCommand(program, act);
  warnOfRepeatedFlags(program, (line) => context.err.write(`${line}\n`));
  return program.helpCommand(true);
}
