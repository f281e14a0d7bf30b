import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ApprovalView } from '@hoodcloud/contracts/http/approvals';
import { renderAge } from '@hoodcloud/domain/time/duration-text';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { renderTable } from '../output/table.ts';

/** `hoodctl approval …` */
export function addApprovalCommands(program: Command, act: Act): void {
  const approval = program.command('approval').description('rollouts and groups that need operator action');
  approval.command('list').description('list what needs operator action, and since when').action(act(list));
}

async function list(io: CommandIo): Promise<void> {
  const { items } = await io.api.get<{ items: ApprovalView[] }>(PATHS.approvals);
  io.answer(items, (waiting) => renderApprovals(waiting, io.context.now()));
  if (items.length === 0) io.remark('Nothing needs operator action.');
}

function renderApprovals(waiting: readonly ApprovalView[], now: Date): string {
  const rows = waiting.map((one) => [
    one.chain_profile_id,
    one.brings,
    renderAge(one.since, now),
    one.reasons.map(({ sentence }) => sentence).join(' '),
    one.created_by,
    one.refusal ?? nextOf(one),
  ]);
  return renderTable(['chain', 'upgrade', 'waiting since', 'reason', 'created by', 'next'], rows);
}

/** The command that unblocks it. For a pause, resume is only one of the options. */
function nextOf({ subject_type, subject_id, needs }: ApprovalView): string {
  const noun = subject_type === 'rollout' ? 'rollout' : 'group';
  return `hoodctl ${noun} ${needs === 'decide' ? 'resume' : needs} ${subject_id}`;
}
