import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { CreatedEnrollmentToken, CreateEnrollmentTokenInput } from '@hoodcloud/contracts/http/enrollment';
import type { NodeView, UpdateNodeRequest } from '@hoodcloud/contracts/http/nodes';
import type { Command } from 'commander';
import { resolveNodeId } from '../api/resolve-id.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { UsageError } from '../core/cli-error.ts';
import { renderNode } from './node-text.ts';

const MOVING = `
The node keeps its name, labels and history. Follow this order, so that a validator never runs twice:
  1. On the old host, run "hoodcloud-agent move-out". It stops the node; take any further steps that it lists.
  2. Run this command. It refuses until step 1 has succeeded, unless the host is offline and you add --old-host-is-off.
  3. Copy the keys and the signing state to the new host, start the node there, and run the printed line there.`;

interface ChangeFlags {
  readonly reason?: string;
}

interface MoveFlags extends ChangeFlags {
  readonly oldHostIsOff?: boolean;
  readonly address?: string;
}

/** `hoodctl node rename`, `label` and `move` */
export function addChangeCommands(node: Command, act: Act): void {
  const command = (name: string, description: string): Command =>
    node
      .command(name)
      .description(description)
      .argument('<node>', 'name or id')
      .option('--reason <text>', 'why, for the audit log');
  command('rename', 'give a node another name; nothing changes on its host')
    .argument('<name>', 'letters, digits, ".", "_" and "-"')
    .action(act<ChangeFlags>((io, [given = '', name = ''], { reason }) => update(io, given, { name, reason })));
  command('label', "set or remove a node's labels")
    .argument('<label...>', 'name=value sets a label, and name- removes it')
    .action(
      act<ChangeFlags>((io, [given = '', ...words], { reason }) =>
        update(io, given, { labels: Object.fromEntries(words.map(labelChange)), reason }),
      ),
    );
  command('move', 'print the line that lets another host take over a node')
    .option('--old-host-is-off', 'state that the old host is powered off and will never start the node again')
    .option('--address <host:port>', 'where the new host reaches the gateway')
    .addHelpText('after', MOVING)
    .action(act<MoveFlags>(move));
}

function labelChange(word: string): [name: string, value: string | null] {
  const at = word.indexOf('=');
  if (at > 0) return [word.slice(0, at), word.slice(at + 1)];
  if (at === -1 && /.-$/.test(word)) return [word.slice(0, -1), null];
  throw new UsageError(`"${word}" is not a label change. Write name=value to set a label, or name- to remove it.`);
}

async function update(io: CommandIo, given: string, request: UpdateNodeRequest): Promise<void> {
  const node = await io.api.post<NodeView>(PATHS.nodeControl(await resolveNodeId(io.api, given), 'update'), request);
  io.answer(node, (answer) => renderNode(answer, io.context.now()));
}

async function move(io: CommandIo, [given = '']: readonly string[], flags: MoveFlags): Promise<void> {
  const request: CreateEnrollmentTokenInput = {
    move: { node_id: await resolveNodeId(io.api, given), old_host_is_off: flags.oldHostIsOff === true },
    // Copying the chain's data takes hours.
    expires_in_seconds: 86_400,
    address: flags.address,
    reason: flags.reason,
  };
  const created = await io.api.post<CreatedEnrollmentToken>(PATHS.enrollmentTokens, request);
  io.answerVerbatim(created, ({ command }) => `${command}\n`);
  io.remark(
    io.localTimes(
      `\nCopy the keys and the signing state of ${given} to the new host, start the node, and run this line there before ${created.expires_at}.\nIf a standby has taken over its key, do not copy that key: two nodes that sign with it are slashed.`,
    ),
  );
}
