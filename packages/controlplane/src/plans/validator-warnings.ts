import { namesText } from '@hoodcloud/contracts/http/plan-text';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { SENTRY, VALIDATOR } from '@hoodcloud/domain/node/node-types';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { loadDownValidators } from '../nodes/down-validators.ts';
import { loadSharedKeys, startBansOf } from '../nodes/shared-keys.ts';

/** Names the planned validators whose start could make a second signer. */
export async function validatorWarnings(
  db: Db,
  chain: string,
  binaryName: string,
  nodeIds: readonly string[],
): Promise<string[]> {
  const planned = new Set(nodeIds);
  const bans = startBansOf(await loadSharedKeys(db, chain));
  const banned = nodeIds.flatMap((id) => bans.get(id)?.find((ban) => ban.binaryName === binaryName) ?? []);
  for (const { own } of banned) planned.delete(own.nodeId);
  const down = (await loadDownValidators(db, chain, binaryName)).filter(({ id }) => planned.has(id));
  const warnings = banned.map(
    ({ own, holder }) =>
      `${holder} has loaded the same validator key as ${own.name}, so ${own.name} will not be started.`,
  );
  if (down.length === 0) return warnings;
  return [
    ...warnings,
    `Down: ${namesText(down.map(({ name }) => name))}. A validator that has crashed will be started, unless a host note says otherwise. One that was stopped or disabled stays down. If a standby signs with its key, first run \`hoodcloud-agent stop-node ${binaryName}\` on its host.`,
  ];
}

/** The built-in budget keeps half of the sentries up, which is no help to a validator that has only one. */
export async function sentryWarnings(db: Db, chain: string, planned: readonly { id: string }[]): Promise<string[]> {
  const ofType = (type: string): Promise<{ id: string; name: string }[]> =>
    db
      .selectFrom('nodes')
      .select(['id', 'name'])
      .where('chain_profile_id', '=', chain)
      .where('node_type', '=', type)
      .where('removed_at', 'is', null)
      .limit(2)
      .execute();
  const [sentry, another] = await ofType(SENTRY);
  if (!sentry || another || !planned.some(({ id }) => id === sentry.id)) return [];
  if ((await ofType(VALIDATOR)).length === 0) return [];
  return [`${sentry.name} is the only sentry. A validator that has no other peer misses blocks while it restarts.`];
}

type UnknownSigning = NonNullable<RolloutPlanView['unknown_signing']>;

/** A health check asks for a signature only if the validator's standing on its chain is known. */
export async function loadUnknownSigning(db: Db, nodeIds: readonly string[]): Promise<UnknownSigning> {
  const { rows } = await sql<UnknownSigning[number]>`
    select name as node_name, signing ->> 'cause' as cause from nodes
     where id = any(${nodeIds}::uuid[]) and signing ->> 'standing' is null
       and (node_type = 'validator' or signing ->> 'signedAs' is not null or signing ->> 'unit' = 'epoch')
     order by name`.execute(db);
  return rows;
}

export function unknownSigningWarnings(nodes: UnknownSigning = []): string[] {
  if (nodes.length === 0) return [];
  const names = namesText(nodes.map(({ node_name }) => node_name));
  const first = nodes.find(({ cause }) => cause !== null);
  const why = first?.cause ? ` On ${first.node_name}, ${first.cause.replace(/\.$/, '')}.` : '';
  return [`Signing cannot be read on ${names}, so the upgrade can pass even if the validator stops signing.${why}`];
}
