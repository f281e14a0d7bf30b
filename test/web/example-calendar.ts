import { json } from '@hoodcloud/controlplane/db/database';
import { ChainFiles } from '@hoodcloud/controlplane/manifests/chain-files';
import { FileReader } from '@hoodcloud/controlplane/manifests/file-reader';
import type { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { refreshCalendar } from '@hoodcloud/controlplane/upcoming/refresh-calendar';
import { recordAnnouncements } from '@hoodcloud/controlplane/upcoming/store/announcements';
import { recordSourcePoll } from '@hoodcloud/controlplane/upcoming/store/source-status';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { UpgradeAnnouncement, UpgradeSource } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { insertFleet } from '@hoodcloud/testkit/fleet-simulator/insert-fleet';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';

export interface ExampleChain {
  readonly id: string;
  readonly binary: string;
  readonly version: string;
  readonly nodes: number;
  readonly height: number;
}

const BLOCK_MS = 6000;

/** Adds a chain with its profile, healthy validators and a block every six seconds. @returns the nodes' IDs */
export async function insertChain(
  api: ApiFixture,
  { id, binary, version, nodes, height }: ExampleChain,
): Promise<string[]> {
  const { db, pool } = api.database;
  await api.writeConfig(
    `${id}/profile.yaml`,
    `chain_profile_id: ${id}
node_types: [validator]
binaries: [{ name: ${binary} }]
health: { healthy_expression: metrics.up == 1, synced_expression: metrics.syncing == 0, height_metric: height, max_block_interval_seconds: 3600 }
`,
  );
  const runs = { binaryName: binary, version, running: checksumOf('a') };
  const fleet = await insertFleet(pool, { nodes, chainProfileId: id, nodeType: 'validator', namePrefix: id, ...runs });
  await db
    .insertInto('chain_heights')
    .values({ chain_profile_id: id, best_height: height, grew_at: new Date(), block_interval_ms: BLOCK_MS })
    .execute();
  return fleet.map(({ nodeId }) => nodeId);
}

/** Does what a source and the calendar's loop do. */
export async function announceBy(
  api: ApiFixture,
  chain: string,
  source: UpgradeSource,
  ...announcements: UpgradeAnnouncement[]
): Promise<void> {
  const files = { chains: new ChainFiles(api.snapshots), manifests: new FileReader(api.snapshots, []) };
  await api.database.db.transaction().execute(async (tx) => {
    await recordAnnouncements(tx, { chain, source, announcements });
    await recordSourcePoll(tx, { chain, source, at: new Date(), error: null });
    await refreshCalendar(tx, files, chain);
  });
}

export function draftOf(url: string, checksum: string | null = checksumOf('e')): UpgradeAnnouncement['draft'] {
  return { files: [{ platform: 'linux/amd64', url, checksum }] };
}

/** A plan with a draft, a staged one, one without a binary, a proposal, a release and a failing source. */
export async function insertExampleCalendar(api: ApiFixture): Promise<void> {
  await insertChain(api, { id: 'cosmoshub-4', binary: 'gaiad', version: 'v22.3.1', nodes: 12, height: 24_917_060 });
  await insertChain(api, { id: 'dydx-mainnet', binary: 'dydxd', version: 'v7.0.6', nodes: 6, height: 35_584_200 });
  const plan = { status: 'scheduled', currentPlan: true } as const;
  await announceBy(api, 'cosmoshub-4', 'governance', {
    ...plan,
    key: 'plan/v23@24919000',
    plan: 'v23',
    version: 'v23.0.0',
    height: 24_919_000,
    title: 'Gaia v23 software upgrade',
    notes: 'This upgrade is state breaking.\n\n- Updates IBC to v10.\n- Removes the crisis module.',
    link: 'https://forum.example.org/proposals/988',
    draft: draftOf('https://releases.example.org/gaia/v23.0.0/gaiad-v23.0.0-linux-amd64'),
  });
  await announceBy(api, 'cosmoshub-4', 'governance', {
    key: 'proposal/994',
    status: 'proposed',
    plan: 'v24',
    height: 25_060_000,
    votingEndsAt: Date.now() + 5 * 86_400_000,
    title: 'Gaia v24 software upgrade',
  });
  const next = { plan: 'v8.0', height: 35_602_000, title: 'Upgrade the protocol to v8.0' };
  await announceBy(api, 'dydx-mainnet', 'governance', { ...plan, ...next, key: 'plan/v8.0@35602000' });
  await announceBy(api, 'dydx-mainnet', 'github', {
    key: 'dydxd/v7.0.7',
    status: 'scheduled',
    version: 'v7.0.7',
    title: 'Fix a memory leak in the mempool',
    releasedAt: Date.now() - 7_200_000,
    draft: draftOf('https://releases.example.org/dydx/v7.0.7/dydxd-linux-amd64'),
  });
  await insertStagedFork(api);
  const error = 'The registry answered with HTTP 503.';
  await recordSourcePoll(api.database.db, { chain: 'cosmoshub-4', source: 'registry', at: new Date(), error });
}

async function insertStagedFork(api: ApiFixture): Promise<void> {
  const { db } = api.database;
  const [id, binary, height] = ['stride-1', 'strided', 18_204_000];
  const nodes = await insertChain(api, { id, binary, version: 'v25.1.0', nodes: 5, height: height - 9000 });
  const rolloutId = await insertRollout(db, {
    chain_profile_id: id,
    binary_name: binary,
    target_version: 'v26.0.0',
    status: 'running',
    strategy: 'all_at_once',
    stage: true,
    activation: 'plan',
    plan_name: 'v26',
    start_at_height: height,
    total_nodes: nodes.length,
    pending_nodes: nodes.length,
    targets_resolved_at: new Date(),
    last_decision: json({
      kind: 'wait',
      until: null,
      reasons: [reason('armed_for_height', { height, armed: 5, count: 5 })],
    }),
  });
  for (const nodeId of nodes) await insertRolloutNode(db, rolloutId, nodeId, { stage_state: 'armed' });
  const plan = { plan: 'v26', height, title: 'Stride v26', currentPlan: true };
  await announceBy(api, id, 'governance', { ...plan, key: `plan/v26@${height}`, status: 'scheduled' });
}

/** A chain of three beacon nodes, two of which know a fork in three days. */
export async function insertTimedFork(api: ApiFixture): Promise<void> {
  const { db } = api.database;
  await api.writeConfig('ethereum/profile.yaml', 'chain_profile_id: ethereum\nextends: teku\n');
  const current = { at: 0, id: '0x05000000', name: 'Electra', parameters: {} };
  const fulu = { at: Date.now() + 3 * 86_400_000, id: '0x06000000', name: 'Fulu', parameters: {} };
  for (const [name, next] of Object.entries({ 'eth-1': fulu, 'eth-2': fulu, 'eth-3': null })) {
    const id = await insertNode(db, { name, chain_profile_id: 'ethereum' });
    const fork_schedule = json({ layer: 'consensus', answer: { current, next } });
    await db
      .updateTable('node_components')
      .set({ binary_name: 'teku', fork_schedule })
      .where('node_id', '=', id)
      .execute();
  }
  await announceBy(api, 'ethereum', 'github');
}
