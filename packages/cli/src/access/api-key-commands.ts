import type { ApiKeyView, CreateApiKeyInput, CreatedApiKey } from '@hoodcloud/contracts/http/api-keys';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { KEY_SCOPES, type KeyScope } from '@hoodcloud/contracts/http/scopes';
import { renderAge } from '@hoodcloud/domain/time/duration-text';
import { type Command, Option } from 'commander';
import type { ApiClient } from '../api/api-client.ts';
import { allPages } from '../api/api-client.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { CliError } from '../core/cli-error.ts';
import { renderTable } from '../output/table.ts';

/** `hoodctl api-key …` */
export function addApiKeyCommands(program: Command, act: Act): void {
  const apiKey = program.command('api-key').description('manage API keys');
  apiKey
    .command('create')
    .argument('<name>', 'who or what uses the key; recorded as the actor in the audit log')
    .addOption(new Option('--scope <scope>', 'the scope of the key').choices(KEY_SCOPES).default('read'))
    .description('create a key; its secret is shown only once')
    .action(act<{ scope: KeyScope }>(create));
  apiKey.command('list').description('list keys').action(act(list));
  apiKey
    .command('revoke')
    .argument('<name>', 'its name or id')
    .description('revoke a key immediately')
    .action(act(revoke));
}

async function create(io: CommandIo, [name = '']: readonly string[], { scope }: { scope: KeyScope }): Promise<void> {
  const body: CreateApiKeyInput = { name, scopes: [scope] };
  const key = await io.api.post<CreatedApiKey>(PATHS.apiKeys, body);
  io.answer(key, ({ secret }) => `${secret}\n`);
  io.remark('The secret is shown only once. To use it: hoodctl login --url URL');
}

async function list(io: CommandIo): Promise<void> {
  const items = await allPages<ApiKeyView>(io.api, PATHS.apiKeys);
  io.answer(items, (keys) => renderApiKeys(keys, io.context.now()));
}

async function revoke(io: CommandIo, [given = '']: readonly string[]): Promise<void> {
  await io.api.delete(PATHS.apiKey(await resolveKeyId(io.api, given)));
  io.remark(`${given} is revoked.`);
}

async function resolveKeyId(api: ApiClient, given: string): Promise<string> {
  const keys = await allPages<ApiKeyView>(api, PATHS.apiKeys);
  const found = keys.find(({ id, name }) => id === given || name === given);
  if (found) return found.id;
  throw new CliError(`There is no key "${given}".`, { next: 'hoodctl api-key list' });
}

function renderApiKeys(keys: readonly ApiKeyView[], now: Date): string {
  const rows = keys.map((key) => [
    key.name,
    key.scopes.join(', '),
    key.revoked_at ? `revoked ${renderAge(key.revoked_at, now)}` : 'valid',
    renderAge(key.last_used_at, now),
    `${renderAge(key.created_at, now)} by ${key.created_by}`,
  ]);
  return renderTable(['name', 'scopes', 'state', 'last used', 'created'], rows);
}
