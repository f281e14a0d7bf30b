import { randomUUID } from 'node:crypto';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { type ComponentReport, ComponentReportSchema, RuntimeType } from '@hoodcloud/contracts/wire/agent-v1';
import type { Selectable, Updateable } from 'kysely';
import type { IncidentsTable, NodesTable } from '../../db/generated/tables.ts';
import { ChainEvaluators } from '../../health/chain-evaluators.ts';
import { healthFeature } from '../../health/health-feature.ts';
import { heartbeatEvaluator } from '../../health/heartbeat-evaluator.ts';
import { storeHeartbeats } from '../../health/heartbeat-ingest.ts';
import { upgradeWatch } from '../../health/upgrade-watch.ts';
import { findNode } from '../../nodes/node-read-model.ts';
import { chainHealth, type HealthFixture, NEW } from './health-fixture.ts';

type Report = Exclude<MessageInitShape<typeof ComponentReportSchema>, ComponentReport>;

/** A node whose heartbeats a test writes. */
export interface ReportingNode {
  readonly nodeId: string;
  /** Sends the heartbeat twice, because one changes no state. */
  report(...reports: Report[]): ReturnType<typeof findNode>;
  /** Its open incidents after its present state has lasted for so many seconds. */
  incidents(seconds?: number): Promise<Selectable<IncidentsTable>[]>;
  set(values: Updateable<NodesTable>): Promise<unknown>;
  watch(inMs?: number): Promise<unknown>;
}

export const signs = (turns: string, more: object = {}): Report => ({
  signing: {
    unit: 'block',
    keys: { identity: 'AA', count: 1 },
    standing: 'active',
    turns,
    lastTurn: BigInt(turns.length),
    currentTurn: BigInt(turns.length + 2),
    ...more,
  },
});
export const metricsOf = (values: Record<string, number> = {}): { name: string; value: number }[] =>
  Object.entries({ height: 5, catching_up: 0, ...values }).map(([name, value]) => ({ name, value }));

export async function reportingNode(
  fixture: HealthFixture,
  { chain = randomUUID(), health = {} }: { chain?: string; health?: Parameters<typeof chainHealth>[0] } = {},
): Promise<ReportingNode> {
  const { db, services } = fixture;
  const evaluators = new ChainEvaluators(async () => chainHealth(health), services.log);
  const node = await fixture.node({ state: 'healthy', node_type: 'full', chain_profile_id: chain });
  const evaluator = heartbeatEvaluator(services, evaluators);
  const usual = {
    binaryName: 'cometbft',
    runtimeType: RuntimeType.SYSTEMD,
    active: true,
    mainPid: 7,
    runningChecksum: NEW,
    installedChecksum: NEW,
    metrics: metricsOf(),
  };
  return {
    ...node,
    async report(...reports) {
      const components = reports.map((one) => create(ComponentReportSchema, { ...usual, ...one }));
      for (const _ of [1, 2]) {
        await storeHeartbeats(db, evaluators, [{ ...node, clockSkewMs: 0, components }]);
        await evaluator.run(new Date());
      }
      return findNode(db, node.nodeId);
    },
    async incidents(seconds = 20) {
      const { reconcilers = [] } = healthFeature(services, async () => chainHealth(health));
      for (const loop of reconcilers.filter(({ name }) => /-incidents$|^duplicate-keys$/.test(name))) {
        for (const ago of [seconds, 0]) await loop.run(new Date(Date.now() - ago * 1000));
      }
      return db
        .selectFrom('incidents')
        .selectAll()
        .where('node_id', '=', node.nodeId)
        .where('status', '=', 'open')
        .execute();
    },
    set: (values) => db.updateTable('nodes').set(values).where('id', '=', node.nodeId).execute(),
    watch: (inMs = 0) => upgradeWatch(services, evaluators).run(new Date(Date.now() + inMs)),
  };
}
