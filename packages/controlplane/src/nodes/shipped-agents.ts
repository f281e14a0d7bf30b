import type { ShippedAgent } from '@hoodcloud/domain/release/agent-binary';
import type { Db } from '../db/database.ts';

/** By platform. */
export type ShippedAgents = ReadonlyMap<string | null, ShippedAgent>;

export async function loadShippedAgents(db: Db): Promise<ShippedAgents> {
  const rows = await db.selectFrom('shipped_agents').selectAll().execute();
  return new Map(rows.map((row) => [row.platform, row]));
}

/** Records what a gateway can serve. The gateway that started last counts. */
export async function publishShippedAgents(db: Db, agents: readonly ShippedAgent[]): Promise<void> {
  for (const agent of agents) {
    await db
      .insertInto('shipped_agents')
      .values(agent)
      .onConflict((conflict) => conflict.column('platform').doUpdateSet(agent))
      .execute();
  }
  const kept = ['', ...agents.map(({ platform }) => platform)];
  await db.deleteFrom('shipped_agents').where('platform', 'not in', kept).execute();
}
