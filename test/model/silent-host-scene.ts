import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { type Command, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { GatewayFixture } from '@hoodcloud/controlplane/testing/gateway/gateway-fixture';
import type { WireAgent } from '@hoodcloud/controlplane/testing/gateway/wire-agent';
import { ApiFixture, TEST_PROFILE } from '@hoodcloud/controlplane/testing/http/api-fixture';
import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { RolloutLab } from '@hoodcloud/testkit/rollout-lab';
import { insertRollout } from '@hoodcloud/testkit/rows';
import { expect } from 'vitest';

export let lab: RolloutLab;
export let api: ApiFixture;
export let gateways: GatewayFixture;
let address: string;
let scenes = 0;
/** Nodes that answer over the wire, or not at all; the lab answers for the others. */
export const wired = new Set<string>();
/** Nodes whose health check stays open (null) or fails. */
export const health = new Map<string, null | Reason[]>();

/** API, gateway, relay, worker, Temporal and Postgres as in production. */
export async function openControlPlane(): Promise<void> {
  lab = await RolloutLab.open();
  lab.script.agent = ({ nodeId }) => (wired.has(nodeId) ? 'silent' : { outcome: 'completed' });
  lab.script.health = (nodeId) => (health.has(nodeId) ? (health.get(nodeId) ?? null) : []);
  api = await ApiFixture.create({ database: lab.database, requestsPerMinute: 100_000 });
  gateways = GatewayFixture.over(lab.database);
  address = (await gateways.gateway()).address;
}

export async function closeControlPlane(): Promise<void> {
  await api.dispose();
  await gateways.dispose();
  await lab.close();
}

/** A rollout over two nodes that the lab answers for, and the host that the test is about. */
export async function scene(options: Parameters<typeof insertRollout>[1] = {}) {
  scenes += 1;
  const chain = `silent-${scenes}`;
  const name = `${chain}-host`;
  await api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain));
  const { nodeId, credential } = await gateways.joinedNode({ chain_profile_id: chain, name });
  await Promise.all([1, 2].map(() => gateways.joinedNode({ chain_profile_id: chain })));
  const id = await insertRollout(lab.db, { chain_profile_id: chain, batch_size: 3, ...options });
  const others = async () => (await lab.rows(id)).filter((row) => row.node_id !== nodeId).map(({ status }) => status);
  const post = async (path: string) => (await api.call('POST', `/rollouts/${id}/${path}`, { reason: 'test' })).status;
  const shown = async () => (await api.call<RolloutDetail>('GET', `/rollouts/${id}`)).body;
  return {
    id,
    nodeId,
    name,
    others,
    shown,
    order: async (control: string) => expect(await post(control)).toBe(200),
    ofNode: (control: 'retry' | 'skip') => post(`nodes/${nodeId}/${control}`),
    connect: async () => {
      wired.add(nodeId);
      await lab.setSilent(nodeId, false);
      return gateways.agent(address, credential);
    },
    cut: async (agent?: WireAgent) => {
      agent?.close();
      await lab.waitFor('its session to end', async () => {
        const open = lab.db.selectFrom('agent_sessions').select('id').where('node_id', '=', nodeId);
        return (await open.where('ended_at', 'is', null).execute()).length === 0;
      });
      await lab.setSilent(nodeId, true);
    },
    untilRow: (status: string, why?: string) =>
      lab.waitFor(`the host's row to be ${status} ${why ?? ''}`, async () => {
        const row = (await lab.rows(id)).find((one) => one.node_id === nodeId);
        return row?.status === status && (why === undefined || row.status_reason === why) && row;
      }),
    untilOthers: (status: string) =>
      lab.waitFor(`the others to be ${status}`, async () => `${await others()}` === `${status},${status}`),
    untilSaid: (text: RegExp) =>
      lab.waitFor(`a status line like ${text}`, async () => text.test((await shown()).status_reason?.sentence ?? '')),
  };
}

/** The host has been sent its upgrade and has gone silent; the others have succeeded. */
export async function silentInUpgrade(options: Parameters<typeof scene>[0] = {}) {
  const run = await scene(options);
  const agent = await run.connect();
  await run.order('start');
  await agent.command();
  await run.cut(agent);
  await run.untilOthers('succeeded');
  return run;
}

export function complete(agent: WireAgent, command: Command): void {
  const checksum = command.upgrade?.artifact?.checksum ?? '';
  agent.result(command, { outcome: Outcome.COMPLETED, installedChecksum: checksum, runningChecksum: checksum });
}
