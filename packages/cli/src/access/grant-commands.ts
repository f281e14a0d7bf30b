import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { CreateScopeGrantInput, ScopeGrantView } from '@hoodcloud/contracts/http/scopes';
import { SCOPES, type Scope } from '@hoodcloud/contracts/http/scopes';
import { renderAge } from '@hoodcloud/domain/time/duration-text';
import { type Command, Option } from 'commander';
import { allPages } from '../api/api-client.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { CliError } from '../core/cli-error.ts';
import { renderTable } from '../output/table.ts';

interface GrantFlags {
  readonly scope: Scope;
  readonly reason?: string;
  readonly dryRun?: boolean;
}

/** `hoodctl grant …` */
export function addGrantCommands(program: Command, act: Act): void {
  const grant = program.command('grant').description('manage the scopes of users who authenticate with a JWT');
  grant
    .command('add')
    .argument('<subject>', 'the "sub" of their tokens')
    .description('grant a scope')
    .addOption(new Option('--scope <scope>', 'the scope to grant').choices(SCOPES).makeOptionMandatory())
    .option('--reason <text>', 'reason, recorded in the audit log')
    .option('--dry-run', 'check whether the action is allowed, without performing it')
    .action(act<GrantFlags>(add));
  grant.command('list').description('list grants').action(act(list));
  grant
    .command('revoke')
    .argument('<subject>', 'the "sub" of their tokens')
    .description('revoke a scope immediately')
    .addOption(new Option('--scope <scope>', 'the scope to revoke').choices(SCOPES).makeOptionMandatory())
    .action(act<GrantFlags>(revoke));
}

async function add(io: CommandIo, [subject = '']: readonly string[], flags: GrantFlags): Promise<void> {
  const { scope, reason, dryRun } = flags;
  const body: CreateScopeGrantInput = { subject, scope, reason };
  const grant = await io.api.post<ScopeGrantView>(PATHS.scopeGrants, body, { dry_run: dryRun });
  if (dryRun) io.remark('It is allowed now; nothing was changed.');
  else io.answer(grant, () => `${subject} has ${scope}.\n`);
}

async function list(io: CommandIo): Promise<void> {
  const items = await allPages<ScopeGrantView>(io.api, PATHS.scopeGrants);
  io.answer(items, (grants) => renderGrants(grants, io.context.now()));
}

async function revoke(io: CommandIo, [subject = '']: readonly string[], { scope }: GrantFlags): Promise<void> {
  const grants = await allPages<ScopeGrantView>(io.api, PATHS.scopeGrants, { subject });
  const found = grants.find((grant) => grant.scope === scope && grant.revoked_at === null);
  if (!found) throw new CliError(`${subject} has no grant of ${scope}.`, { next: 'hoodctl grant list' });
  await io.api.delete(PATHS.scopeGrant(found.id));
  io.remark(`Revoked the ${scope} scope from ${subject}.`);
}

function renderGrants(grants: readonly ScopeGrantView[], now: Date): string {
  const rows = grants.map((grant) => [
    grant.subject,
    grant.scope,
    grant.revoked_at ? `revoked ${renderAge(grant.revoked_at, now)} by ${grant.revoked_by}` : 'active',
    `${renderAge(grant.granted_at, now)} by ${grant.granted_by}`,
    grant.reason,
  ]);
  return renderTable(['subject', 'scope', 'state', 'granted', 'reason'], rows);
}
