import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { OverrideRequest, RolloutOverrides } from '@hoodcloud/contracts/http/policies';
import { agreedText, overrideText } from '@hoodcloud/contracts/http/policy-text';
import { renderAge } from '@hoodcloud/domain/time/duration-text';
import type { Command } from 'commander';
import { resolveRolloutId } from '../api/resolve-id.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { idToChange } from '../command/id-to-change.ts';
import { duration } from '../command/option-values.ts';
import { commandWithId } from '../command/subcommands.ts';
import { renderTable } from '../output/table.ts';

interface OverrideFlags {
  readonly reason: string;
  readonly for?: number;
  readonly dryRun?: boolean;
}

/** `hoodctl rollout override|overrides` */
export function addOverrideCommands(rollout: Command, act: Act): void {
  commandWithId(rollout, 'override', 'temporarily override one rule for one rollout; requires the override scope')
    .argument('<rule>', 'as "rollout overrides" lists it, such as freeze/payout')
    .requiredOption('--reason <text>', 'reason, recorded in the audit log with your name')
    .option('--for <duration>', 'when the override expires, at most 7d (default: 4h)', duration)
    .option('--dry-run', 'check whether the action is allowed, without performing it')
    .action(act<OverrideFlags>(override));
  commandWithId(rollout, 'overrides', 'list the blocking rules that can be overridden, and existing overrides').action(
    act(overrides),
  );
}

async function override(
  io: CommandIo,
  [given = '', rule = '']: readonly string[],
  { reason, for: ms, dryRun }: OverrideFlags,
): Promise<void> {
  const body: OverrideRequest = {
    rule,
    reason,
    ...(ms !== undefined && { expires_in_seconds: Math.round(ms / 1000) }),
  };
  const id = await idToChange(io, 'rollout', given, 'override');
  const answer = await io.api.post<RolloutOverrides>(PATHS.rolloutOverrides(id), body, { dry_run: dryRun });
  if (dryRun) io.remark('It is allowed now; nothing was changed.');
  else io.answer(answer, (found) => renderOverrides(found, io.context.now()));
}

async function overrides(io: CommandIo, [given = '']: readonly string[]): Promise<void> {
  const found = await io.api.get<RolloutOverrides>(PATHS.rolloutOverrides(await resolveRolloutId(io.api, given)));
  io.answer(found, (answer) => renderOverrides(answer, io.context.now()));
}

function renderOverrides({ holding, items }: RolloutOverrides, now: Date): string {
  const held = holding.map((one) => [one.rule, one.nodes, agreedText(one), one.reason.sentence]);
  const said = items.map((one) => [
    one.rule,
    `${renderAge(one.created_at, now)} by ${one.actor}`,
    overrideText(one),
    one.reason,
  ]);
  const holds =
    held.length === 0
      ? 'No rule that can be overridden is blocking the rollout.\n'
      : renderTable(['rule', 'nodes', 'agreed', 'reason'], held);
  return said.length === 0 ? holds : `${holds}\n${renderTable(['override', 'created', 'valid', 'reason'], said)}`;
}
