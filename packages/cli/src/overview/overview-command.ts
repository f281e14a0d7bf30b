import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { Overview } from '@hoodcloud/contracts/http/overview';
import { ATTENTION_LABELS, componentVersionsText, healthText } from '@hoodcloud/contracts/http/overview-text';
import { reportsSigning, signingCountsText } from '@hoodcloud/contracts/http/signing-text';
import { renderAge } from '@hoodcloud/domain/time/duration-text';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { renderTable } from '../output/table.ts';

/** `hoodctl overview` */
export function addOverviewCommand(program: Command, act: Act): void {
  program
    .command('overview')
    .description('show what needs attention, what is coming and running, and the health of each chain')
    .action(act(show));
}

async function show(io: CommandIo): Promise<void> {
  const overview = await io.api.get<Overview>(PATHS.overview);
  io.answer(overview, (shown) => renderOverview(shown, io));
}

function renderOverview(
  { attention, attention_total, upcoming, running, chains, validators }: Overview,
  io: CommandIo,
): string {
  const now = io.context.now();
  const unlisted = attention_total - attention.length;
  const sections = [
    reportsSigning(validators) ? `${signingCountsText(validators)}. See each: hoodctl signing\n` : '',
    section(
      ['needs attention', 'subject', 'since', 'message'],
      attention.map((one) => [ATTENTION_LABELS[one.kind], one.title, renderAge(one.since, now), one.message]),
    ) + (unlisted > 0 ? `… and ${unlisted} more\n` : ''),
    section(
      ['coming', 'upgrade', 'state', 'expected', 'readiness'],
      upcoming.map((one) => [
        one.chain_profile_id,
        one.name,
        one.state,
        one.expected_at && io.localTimes(one.expected_at),
        one.readiness,
      ]),
    ),
    section(
      ['running', 'upgrade', 'status', 'succeeded', 'reason'],
      running.map((one) => [
        one.chain_profile_id,
        one.brings,
        one.rolling_back ? `${one.status} (rollback)` : one.status,
        one.total_nodes > 0 ? `${one.succeeded_nodes} of ${one.total_nodes}` : null,
        one.reason?.sentence,
      ]),
    ),
    section(
      ['chain', 'height', 'health', 'versions'],
      chains.map((one) => [
        one.chain_profile_id,
        one.best_height,
        healthText(one.health),
        one.components.map(componentVersionsText).join('; '),
      ]),
    ),
  ];
  return sections.filter(Boolean).join('\n') || 'No nodes yet. Add a host with `hoodctl join-command`.\n';
}

function section(heads: readonly string[], rows: readonly (readonly unknown[])[]): string {
  return rows.length === 0 ? '' : renderTable(heads, rows);
}
