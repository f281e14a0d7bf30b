import { UNREADABLE } from '@hoodcloud/domain/health/probe-value';
import { checksumOf, insertRollout } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { HealthFixture, NEW } from '../testing/health/health-fixture.ts';
import { reportingNode } from '../testing/health/reporting-node.ts';
import { nameByDiscovery } from './naming.ts';
import { findNode } from './node-read-model.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const DOWN = { active: false, mainPid: 0, runningChecksum: '' };
const OTHER = checksumOf('7');

async function inUpgrade() {
  const node = await reportingNode(fixture);
  const name = (version, checksum) =>
    nameByDiscovery(fixture.db, { nodeId: node.nodeId, binaryName: 'cometbft', version, checksum }, 'test');
  await name('v1', NEW);
  await node.set({ state: 'maintenance', maintenance_owner: await insertRollout(fixture.db, { status: 'canceled' }) });
  return { ...node, name };
}
const componentOf = ({ components }) => components.find(({ binary_name }) => binary_name === 'cometbft');

it.each([
  ['still runs', {}, 'v1'],
  ['is stopped', DOWN, 'v1'],
  ['runs another binary', { runningChecksum: OTHER, installedChecksum: OTHER }, null],
  ['cannot be read', { ...DOWN, metricsError: `${UNREADABLE}systemd is away` }, null],
])('the version of a node that %s before its upgrade has a result', async (_, report, version) => {
  const node = await inUpgrade();
  expect(componentOf(await node.report(report))).toMatchObject({
    binary_version: version,
    version_source: version === null ? 'unknown' : 'discovery',
  });
});

it('a version that is newer than the last heartbeat is shown', async () => {
  const node = await inUpgrade();
  await node.report({});
  await node.name('v2', OTHER);
  expect(componentOf(await findNode(fixture.db, node.nodeId)).binary_version).toBe('v2');
});
