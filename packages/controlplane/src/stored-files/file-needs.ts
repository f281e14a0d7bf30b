import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';

/**
 * What needs the stored file `f`, as an SQL array of phrases. Texts are searched for the checksum, so that every field
 * that can name a file counts, such as a signature or a library. A fetched file is kept only for rollouts and upcoming
 * upgrades, because its origin still has it. Zero bytes are removed from a manifest, which may be in UTF-16.
 */
export const NEEDED_BY: RawBuilder<string[]> = sql<string[]>`array(
  select 'rollout ' || r.id from rollouts r
   where (r.ended_at is null or r.group_id in (select id from rollout_groups where ended_at is null))
     and ${names(sql`r::text`)}
  union all
  select 'plan ' || p.id from rollout_plans p
   where p.started_at is null and p.expires_at > now() and ${names(sql`p.request::text`)}
  union all
  select 'upcoming upgrade ' || u.id from upcoming_upgrades u
   where u.state not in ('done', 'cancelled')
     and (${names(sql`u.details::text`)} or exists (
       select from upgrade_announcements a
        where a.chain_profile_id = u.chain_profile_id and a.source || ':' || a.key = any(u.members)
          and ${names(sql`a.content::text`)}))
  union all
  select distinct 'manifest ' || m.path
    from (select path, origin, content from chain_snapshot_files
          union all select path, 'stored', content from stored_chain_files) m
   where f.origin is null and m.path like 'upgrades/%'
     and ${names(sql`replace(encode(m.content, 'escape'), '\\000', '')`)} and not ${isSuperseded()}
  union all
  select 'nodes that run it'
   where f.origin is null and exists (select from node_config_state s where s.binary_checksum = f.checksum)
  union all
  select 'nodes that would roll back to it'
   where f.origin is null and exists (
     select from rollout_nodes n join rollouts r on r.id = n.rollout_id
      where n.previous_checksum = f.checksum and not exists (
        select from rollout_nodes later join rollouts lr on lr.id = later.rollout_id
         where later.node_id = n.node_id and later.created_at > n.created_at and later.status = 'succeeded'
           and lr.binary_name = r.binary_name)))`;

function names(text: RawBuilder<unknown>): RawBuilder<boolean> {
  return sql<boolean>`position(substr(f.checksum, 8) in ${text}) > 0`;
}

/**
 * The manifest `m` came through the API and was rolled out with this file, and so was another release of its component
 * since. `hoodctl upgrade` stores one for every release, which would otherwise keep every upload for ever.
 */
function isSuperseded(): RawBuilder<boolean> {
  return sql<boolean>`(m.origin = 'stored' and exists (
    select from rollouts own join rollouts later using (chain_profile_id, binary_name)
     where m.path = 'upgrades/' || own.chain_profile_id || '/' || own.upgrade_id || '.yaml'
       and own.status = 'completed' and later.status = 'completed' and later.ended_at > own.ended_at
       and later.target_version <> own.target_version and ${names(sql`own::text`)}))`;
}

/** A file has up to thousands of chunks, so a statement takes only a few files. */
const FILES_AT_ONCE = 4;

/**
 * Deletes files whose time is up, and those that a killed process left unfinished. A file that is still needed gets
 * another day instead.
 * @returns the number deleted
 */
export async function expireFiles(db: Db): Promise<number> {
  await sql`
    update stored_files f set kept_until = now() + interval '1 day'
     where case when kept_until < now() and state = 'complete' then cardinality(${NEEDED_BY}) > 0 end`.execute(db);
  // The needs are checked again, because a file's time may have run out between the two statements.
  const { numAffectedRows = 0n } = await sql`
    delete from stored_files where kept_until < now() and id in (
      select id from stored_files f
       where case when kept_until < now() then state <> 'complete' or cardinality(${NEEDED_BY}) = 0 end
       order by kept_until limit ${FILES_AT_ONCE})`.execute(db);
  return Number(numAffectedRows);
}
