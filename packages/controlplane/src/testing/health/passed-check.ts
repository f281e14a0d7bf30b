import { sql } from 'kysely';
import type { HealthFixture } from './health-fixture.ts';
import type { reportingNode } from './reporting-node.ts';

/** Gives a healthy node a check that has just passed, so that it is watched for ten minutes. */
export async function passedCheck(
  fixture: HealthFixture,
  node: Awaited<ReturnType<typeof reportingNode>>,
): ReturnType<HealthFixture['validationRow']> {
  await node.report({});
  const id = await fixture.validation(node.nodeId);
  const baseline = JSON.stringify({ healthy: true, synced: true, othersDown: [] });
  const times = { ended_at: sql<Date>`clock_timestamp()`, watch_until: new Date(Date.now() + 600_000) };
  await fixture.db
    .updateTable('health_validations')
    .set({ status: 'passed', baseline, ...times })
    .where('id', '=', id)
    .execute();
  return fixture.validationRow(id);
}
