import type { Page } from '@hoodcloud/contracts/common/fields';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { happeningText, reasonText } from '@hoodcloud/contracts/http/event-text';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { type Command, Option } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { duration } from '../command/option-values.ts';
import { renderTable } from '../output/table.ts';

const AFTER = `
  $ hoodctl audit                                   operator actions, newest first
  $ hoodctl audit --actor anna --since 24h
  $ hoodctl audit --kind rollout_control_ordered --chain celestia-mocha
  $ hoodctl audit --by all --limit 500`;

interface AuditFlags {
  readonly by: string;
  readonly actor?: string;
  readonly kind?: string;
  readonly chain?: string;
  readonly since?: number;
  readonly limit: string;
}

/** `hoodctl audit` */
export function addAuditCommand(program: Command, act: Act): void {
  program
    .command('audit')
    .description('show the audit log, newest first')
    .addOption(new Option('--by <type>', 'the type of actor').choices(['people', 'system', 'all']).default('people'))
    .option('--actor <part>', 'only actors whose name contains this text')
    .option('--kind <kind>', 'only events of this kind, e.g. rollout_control_ordered')
    .option('--chain <id>', 'only this chain')
    .option('--since <duration>', 'only events newer than this, e.g. 24h', duration)
    .option('--limit <count>', 'maximum number of events, up to 500', '50')
    .addHelpText('after', AFTER)
    .action(act<AuditFlags>(audit));
}

async function audit(io: CommandIo, _: readonly string[], flags: AuditFlags): Promise<void> {
  const { by, actor, kind, chain, limit, since } = flags;
  const { items } = await io.api.get<Page<EventView>>(PATHS.audit, {
    by,
    actor,
    kind,
    chain_profile_id: chain,
    limit,
    since: since === undefined ? undefined : new Date(io.context.now().getTime() - since).toISOString(),
  });
  io.answer(items, renderAudit);
  if (items.length === 0) io.remark('No events match.');
}

function renderAudit(events: readonly EventView[]): string {
  const rows = events.map((event) => [
    event.occurred_at,
    event.actor,
    happeningText(event),
    event.node_name ?? event.chain_profile_id ?? event.subject_type,
    reasonText(event),
  ]);
  return renderTable(['time', 'actor', 'event', 'subject', 'reason'], rows);
}
