import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { EventMessage } from '@hoodcloud/contracts/events/event-message';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import { until } from '@hoodcloud/testkit/until';
import type { FleetNode } from '../e2e/cometbft-fleet.ts';
import { REST_OF_NETWORK, type SdkFleet, startSdkFleet } from '../e2e/sdk-chain/sdk-fleet.ts';
import { ROLES } from '../e2e/stack/control-plane.ts';
import { NODE_TYPE } from '../e2e/stack/real-chain.ts';
import { writeWebhookChannel } from '../events/receivers/webhook-channel.ts';
import { type Figure, printFigures, spreadOf } from './figures.ts';
import { withSharedStores } from './shared-stores.ts';

/**
 * When a webhook hears that a Cosmos SDK validator's host has died and that it has recovered, and whether a restart of the
 * agent or of the control plane opens an incident. Settings and preset are the defaults, and the chain goes on with 5 s
 * blocks. The validator has recovered when another node has its vote. The times are those of the worst round.
 * `npm run bench -- paging [ROUNDS]`: defaults to 3 deaths.
 */
const ROUNDS = Number(process.argv[2] ?? 3);
const BLOCK_MS = 5_000;
/** Longer than a silent host takes to get an incident of its own, which would be a second page. */
const SILENCE_MS = 90_000;
/** For this long after its restart, the control plane excuses silence. */
const GRACE_MS = 90_000;
const PROFILE = { extends: 'cosmos-sdk', node_types: [NODE_TYPE], quorum: undefined, health: undefined };
const LAYOUT = [REST_OF_NETWORK, { name: 'a', type: NODE_TYPE }];

type Outage = Readonly<Record<'pageSeconds' | 'closeSeconds' | 'incidents', number>>;

if (!Number.isInteger(ROUNDS) || ROUNDS < 1) throw new Error('ROUNDS must be a whole number above 0');
const heard: { at: number; event: EventMessage }[] = [];
await withSharedStores(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-paging-'));
  const receiver = await JsonServer.listen(({ body }) => {
    heard.push({ at: performance.now(), event: (body as { data: EventMessage }).data });
    return [200, ''];
  });
  let fleet: SdkFleet | undefined;
  try {
    const env = {
      HOODCLOUD_NOTIFICATIONS_FILE: writeWebhookChannel(folder, Number(new URL(receiver.url).port)),
      HOOK_SECRET: `whsec_${randomBytes(32).toString('base64')}`,
    };
    fleet = await startSdkFleet('page', PROFILE, LAYOUT, { commitTimeoutMs: BLOCK_MS }, { env });
    printFigures(await measure(fleet, fleet.ours[0] as FleetNode));
  } finally {
    await fleet?.dispose();
    await receiver.close();
    await rm(folder, { recursive: true });
  }
});

async function measure(fleet: SdkFleet, node: FleetNode): Promise<Figure[]> {
  const { plane } = fleet;
  const byAgent = await incidentsDuring(fleet, node, async () => {
    await node.host.must('systemctl', 'restart', AGENT_ON_HOST.unit);
    await sleep(SILENCE_MS);
  });
  const byServer = await incidentsDuring(fleet, node, async () => {
    await Promise.all(ROLES.map((role) => plane.role(role).stop()));
    await plane.startRoles(...ROLES);
    await sleep(GRACE_MS + SILENCE_MS);
  });
  // The deaths come last, to show that the restarted programs were able to page.
  const outages: Outage[] = [];
  for (let round = 1; round <= ROUNDS; round += 1) {
    outages.push(await outageOf(fleet, node));
    console.log(`round ${round}: ${JSON.stringify(outages.at(-1))}`);
  }
  const worst = (field: keyof Outage): Pick<Figure, 'value'> & { runs: number; spread: number[] } => {
    const spread = spreadOf(outages.map((one) => one[field]));
    return { value: spread[1], runs: ROUNDS, spread };
  };
  const time = { unit: 's', goal: 60, better: 'lower' } as const;
  const count = { unit: '', better: 'lower' } as const;
  return [
    { name: 'death_to_page', ...worst('pageSeconds'), ...time },
    { name: 'recovery_to_close', ...worst('closeSeconds'), ...time },
    { name: 'incidents_per_death', ...worst('incidents'), ...count, goal: 1 },
    { name: 'incidents_by_agent_restart', value: byAgent, ...count, goal: 0 },
    { name: 'incidents_by_server_restart', value: byServer, ...count, goal: 0 },
  ];
}

async function outageOf(fleet: SdkFleet, node: FleetNode): Promise<Outage> {
  const { chain } = fleet;
  const { host } = node;
  let [diedAt, recoveredAt] = [0, 0];
  const sinceDeath = (kind: string): typeof heard =>
    heard.filter(({ at, event }) => at > diedAt && event.kind === kind);
  const pagedAt = (): number | undefined =>
    sinceDeath('incident_opened').find(({ event }) => event.severity === 'critical')?.at;
  const incidents = await incidentsDuring(fleet, node, async () => {
    // Any moment between two heartbeats is as likely as another.
    await sleep(Math.random() * BLOCK_MS);
    diedAt = performance.now();
    // The kernel would close the connections of killed processes, which a dead machine does not do.
    await host.cut();
    await host.kill();
    await Promise.all([until('the page', async () => pagedAt()), sleep(SILENCE_MS)]);
    await host.heal();
    await host.boot();
    await until('its vote', async () => {
      const block = await chain.finalHeight();
      return (await chain.missedBetween(node, block, block)) === 0;
    });
    // A vote shows in the block after the one that it is for.
    recoveredAt = performance.now() - BLOCK_MS;
    await until(
      'every incident to end',
      async () => sinceDeath('incident_resolved').length >= sinceDeath('incident_opened').length,
    );
  });
  const closedAt = Math.max(...sinceDeath('incident_resolved').map(({ at }) => at));
  if (closedAt < recoveredAt - BLOCK_MS) throw new Error('the incident ended before the validator signed again');
  return {
    pageSeconds: ((pagedAt() ?? Number.NaN) - diedAt) / 1000,
    closeSeconds: (closedAt - recoveredAt) / 1000,
    incidents,
  };
}

/** How many incidents of any severity open, from a validator that is shown as well until it is so again. */
async function incidentsDuring({ plane }: SdkFleet, { host }: FleetNode, work: () => Promise<void>): Promise<number> {
  const whenWell = async (): Promise<IncidentView[]> => {
    await until('the validator to be shown as signing', async () => {
      const { online, state, signing } = await plane.hoodctl.node(host.name);
      return online && state === 'healthy' && signing?.status === 'signing';
    });
    return (await plane.hoodctl.get<Page<IncidentView>>('/incidents')).items;
  };
  const known = new Set((await whenWell()).map(({ id }) => id));
  await work();
  const opened = (await whenWell()).filter(({ id }) => !known.has(id));
  for (const { category, summary } of opened) console.log(`${category}: ${summary}`);
  return opened.length;
}
