import type { CreateApiKeyInput, CreatedApiKey } from '@hoodcloud/contracts/http/api-keys';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { printable } from '@hoodcloud/domain/text/printable';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';

interface FeedFlags {
  readonly chain?: string;
}

/** `hoodctl upcoming feed|subscribe` */
export function addFeedCommands(upcoming: Command, act: Act): void {
  upcoming
    .command('feed')
    .description('print the calendar as an iCalendar file (.ics)')
    .option('--chain <id>', 'only this chain')
    .action(act<FeedFlags>(feed));
  upcoming
    .command('subscribe')
    .argument('<name>', 'a name for its key, which "hoodctl api-key revoke" takes')
    .description('print a secret URL for calendar applications; it opens the feed of every chain and nothing else')
    .option('--chain <id>', 'add a filter for this chain to the URL')
    .action(act<FeedFlags>(subscribe));
}

async function feed(io: CommandIo, _: readonly string[], { chain }: FeedFlags): Promise<void> {
  const calendar = await io.api.text(PATHS.calendarFeed, { chain_profile_id: chain });
  // Text output ends its lines with LF, and iCalendar requires CRLF.
  if (io.format === 'table') io.context.out.write(printable(calendar).replaceAll('\n', '\r\n'));
  else io.answer({ calendar }, () => '');
}

async function subscribe(io: CommandIo, [name = '']: readonly string[], { chain }: FeedFlags): Promise<void> {
  const body: CreateApiKeyInput = { name, scopes: ['calendar'] };
  const { id, secret } = await io.api.post<CreatedApiKey>(PATHS.apiKeys, body);
  const url = io.api.urlOf(PATHS.calendarFeed, { chain_profile_id: chain, key: secret });
  io.answerVerbatim({ id, name, url }, () => `${url}\n`);
  io.remark(`The URL is shown only once. To revoke it: hoodctl api-key revoke ${id}`);
}
