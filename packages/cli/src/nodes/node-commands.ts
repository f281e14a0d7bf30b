import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { CreateNodeInput, JoinTokenView, NodeDetail, NodeView } from '@hoodcloud/contracts/http/nodes';
import type { Command } from 'commander';
import { allPages } from '../api/api-client.ts';
import { resolveNodeId } from '../api/resolve-id.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { helpText } from '../command/help.ts';
import { duration, pairs } from '../command/option-values.ts';
import { commandWithNode } from '../command/subcommands.ts';
import { reasonLines } from '../output/reason-lines.ts';
import { addChangeCommands } from './change-commands.ts';
import { addHoldCommands } from './hold-commands.ts';
import { addMonitoringCommands, printChartsAndLogs } from './monitoring-commands.ts';
import { nodeHistory, nodeSummary } from './node-history.ts';
import { renderJoinToken, renderNode, renderNodes } from './node-text.ts';

const AFTER = `
Add a host and its nodes:
  $ hoodctl join-command                             prints one line to run on the host

Or register a node manually:
  $ hoodctl node add validator-1 --chain celestia-mocha --type full
  $ hoodctl node join-token validator-1              shown once; on the host: hoodcloud-agent join --token TOKEN …
  $ hoodctl node list                                online, with the version that was recognised by its checksum
  $ hoodctl node name-version validator-1 celestia-node v0.20.4    when no manifest or profile knows that checksum`;

interface ListFlags {
  readonly chain?: string;
  readonly type?: string;
  readonly state?: string;
  readonly runs?: string;
  readonly name?: string;
  readonly zone?: string;
  readonly offline?: boolean;
}

interface AddFlags {
  readonly chain: string;
  readonly type: string;
  readonly label?: Record<string, string>;
  readonly var?: Record<string, string>;
}

/** `hoodctl node …` */
export function addNodeCommands(program: Command, act: Act): void {
  const node = program
    .command('node')
    .description('register nodes and inspect the fleet')
    .addHelpText('after', helpText(AFTER));
  node
    .command('list')
    .description('list nodes')
    .option('--chain <id>', 'only this chain')
    .option('--type <type>', 'only this node type')
    .option('--state <state>', 'only nodes in this state, e.g. down')
    .option('--runs <version>', 'only nodes that run this version')
    .option('--name <part>', 'only nodes whose name contains this text')
    .option('--zone <zone>', 'only nodes with this zone label')
    .option('--offline', 'only offline nodes')
    .action(act<ListFlags>(list));
  commandWithNode(node, 'show', 'show one node in full').action(act(show));
  commandWithNode(node, 'why', 'explain why a node is waiting and what to do about it').action(act(why));
  commandWithNode(node, 'history', "list a node's upgrades, newest first").action(act(nodeHistory));
  node
    .command('summary')
    .description('count nodes by chain, state, zone and version')
    .option('--chain <id>', 'only this chain')
    .action(act<{ chain?: string }>(nodeSummary));
  node
    .command('add')
    .argument('<name>', 'letters, digits, ".", "_" and "-"')
    .description('register a node')
    .requiredOption('--chain <id>', 'the chain')
    .requiredOption('--type <type>', 'the node type')
    .option('--label <name=value>', 'a label; may be repeated', pairs)
    .option('--var <name=value>', 'a node-specific variable for config templates; may be repeated', pairs)
    .action(act<AddFlags>(add));
  commandWithNode(node, 'join-token', "create a one-time join token for the node's agent")
    .option('--expires <duration>', 'how long the token is valid', duration)
    .action(act<{ expires?: number }>(joinToken));
  commandWithNode(node, 'name-version', 'set the version of a node whose checksum is not in any manifest or profile')
    .argument('<binary>', 'the component, e.g. celestia-node')
    .argument('<version>', 'the version that is running')
    .action(act(nameVersion));
  node
    .command('approve')
    .argument('<node...>', 'names or ids')
    .description('let nodes connect that joined with --require-approval')
    .option('--reason <text>', 'why, for the audit log')
    .action(act<{ reason?: string }>(approve));
  commandWithNode(node, 'remove', 'remove a node from the fleet; its history is kept, and it keeps running on its host')
    .option('--reason <text>', 'why, for the audit log')
    .action(act<{ reason?: string }>(remove));
  addChangeCommands(node, act);
  addMonitoringCommands(node, act);
  addHoldCommands(node, act);
}

async function list(io: CommandIo, _: readonly string[], flags: ListFlags): Promise<void> {
  const filters = {
    chain_profile_id: flags.chain,
    node_type: flags.type,
    state: flags.state,
    version: flags.runs,
    name: flags.name,
    zone: flags.zone,
    online: flags.offline ? false : undefined,
  };
  const items = await allPages<NodeView>(io.api, PATHS.nodes, filters);
  io.answer(items, (nodes) => renderNodes(nodes, io.context.now()));
  if (items.length > 0) return;
  const filtered = Object.values(filters).some((value) => value !== undefined);
  io.remark(filtered ? 'No nodes match.' : 'No nodes found. To add a host: hoodctl join-command');
}

async function show(io: CommandIo, [given = '']: readonly string[]): Promise<void> {
  const node = await io.api.get<NodeDetail>(PATHS.node(await resolveNodeId(io.api, given)));
  io.answer(node, (answer) => renderNode(answer, io.context.now()));
  if (io.format === 'table') await printChartsAndLogs(io, node);
}

async function why(io: CommandIo, [given = '']: readonly string[]): Promise<void> {
  const node = await io.api.get<NodeDetail>(PATHS.node(await resolveNodeId(io.api, given)));
  io.answer({ node_id: node.id, node_name: node.name, why: node.why }, reasonLines);
}

async function add(io: CommandIo, [name = '']: readonly string[], flags: AddFlags): Promise<void> {
  const request: CreateNodeInput = {
    name,
    chain_profile_id: flags.chain,
    node_type: flags.type,
    ...(flags.label && { labels: flags.label }),
    ...(flags.var && { variables: flags.var }),
  };
  const node = await io.api.post<NodeView>(PATHS.nodes, request);
  io.answer(node, (answer) => renderNode(answer, io.context.now()));
  io.remark(`Next: hoodctl node join-token ${name}`);
}

async function joinToken(
  io: CommandIo,
  [given = '']: readonly string[],
  { expires }: { expires?: number },
): Promise<void> {
  const body = expires === undefined ? {} : { expires_in_seconds: Math.round(expires / 1000) };
  const token = await io.api.post<JoinTokenView>(PATHS.nodeJoinToken(await resolveNodeId(io.api, given)), body);
  io.answer(token, renderJoinToken);
}

async function approve(io: CommandIo, given: readonly string[], { reason }: { reason?: string }): Promise<void> {
  const ids: string[] = [];
  for (const one of given) ids.push(await resolveNodeId(io.api, one));
  const nodes: NodeView[] = [];
  for (const id of ids) nodes.push(await io.api.post<NodeView>(PATHS.nodeControl(id, 'approve'), { reason }));
  io.answer(nodes, (answer) => renderNodes(answer, io.context.now()));
  io.remark('An approved node connects within a minute.');
}

async function remove(io: CommandIo, [given = '']: readonly string[], { reason }: { reason?: string }): Promise<void> {
  const node = await io.api.post<NodeView>(PATHS.nodeControl(await resolveNodeId(io.api, given), 'remove'), { reason });
  io.answer(node, ({ name }) => `Removed ${name}. Its history is kept: hoodctl node history ${name}\n`);
  io.remark(
    'To uninstall the agent, run on the host: /usr/lib/hoodcloud-agent/remove.sh (or dpkg --purge hoodcloud-agent)',
  );
  io.remark('If the host has other nodes, run this there instead: hoodcloud-agent refresh --remove UNIT_OR_CONTAINER');
}

async function nameVersion(io: CommandIo, [given = '', binary = '', version = '']: readonly string[]): Promise<void> {
  const node = await io.api.post<NodeView>(PATHS.nodeVersion(await resolveNodeId(io.api, given), binary), { version });
  io.answer(node, (answer) => renderNode(answer, io.context.now()));
}
