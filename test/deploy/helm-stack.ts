import { deepEqual, equal, ok } from 'node:assert/strict';
import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@hoodcloud/testkit/until';
import { OwnStores } from '../e2e/stack/stores.ts';
import { tinyRelease } from '../e2e/stack/tiny-release.ts';
import { importControlPlaneImage, importPauseImage } from './cluster-images.ts';
import { DeployedFleet } from './deployed-fleet.ts';
import { HelmRelease, IMAGE, kubectl } from './helm-release.ts';
import { conclude, scene } from './scene-report.ts';

// Usage: cluster.sh tsx test/deploy/helm-stack.ts BUILD-CONTEXT-AS-JSON
const release = new HelmRelease(process.env.CLUSTER_DIR);

/** Waits for two ready pods of each role and no others. None may have crashed. */
async function settledPods() {
  const settled = async () => {
    await sleep(1_000); // each look starts kubectl
    const pods = await release.pods();
    return pods.length === 8 && pods.every((pod) => pod.ready) && pods;
  };
  const pods = await until('eight ready pods', settled, 300_000);
  deepEqual(
    pods.filter((pod) => pod.restarts > 0),
    [],
  );
  return pods;
}

/** Opens a connection to the API's Service ten times a second during the work. None may fail. */
async function withoutOutage(work: () => Promise<void>): Promise<void> {
  const answers: Promise<unknown>[] = [];
  const ask = (done: (answer: unknown) => void) =>
    get(`${release.apiUrl}/health`, { agent: false }, (answer) => done(answer.resume().statusCode)).on(
      'error',
      (error) => done(error.message),
    );
  const timer = setInterval(() => answers.push(new Promise(ask)), 100);
  await work().finally(() => clearInterval(timer));
  deepEqual(
    (await Promise.all(answers)).filter((answer) => answer !== 200),
    [],
  );
  console.log(`  ${answers.length} requests to the API, none failed`);
}

/** Runs a rollout, and one disturbance while each of its two nodes is stopping. */
async function rollThrough(fleet: DeployedFleet, version: string, disturb: (turn: number) => Promise<unknown>) {
  for (const host of fleet.hosts) host.stopSlowly();
  const id = await fleet.roll(tinyRelease(version));
  const waiting = new Set(fleet.hosts);
  for (const turn of [0, 1]) {
    const host = await until('a node to be stopping', async () => [...waiting].find((it) => it.isClosing()), 300_000);
    waiting.delete(host);
    await disturb(turn);
    equal((await fleet.rollout(id)).status, 'running');
    ok(
      [...waiting].every((next) => !next.isClosing()),
      'the next node waits for this one',
    );
    host.stopAtLast();
  }
  await fleet.untilStatus(id, 'completed');
  for (const host of fleet.hosts) equal(host.journal('starts').filter((line) => line === `${version} runs`).length, 1);
}

let stores: OwnStores | undefined;
let fleet: DeployedFleet | undefined;
try {
  await scene('the chart installs, with two ready pods of each role', async () => {
    importPauseImage();
    importControlPlaneImage([`${IMAGE}:first`, `${IMAGE}:next`], JSON.parse(process.argv[2]));
    stores = await OwnStores.start();
    DeployedFleet.writeChain(release.chains);
    await release.install(stores, 'first');
    await settledPods();
  });
  fleet = await scene('two agents join by TLS through the Service', () => DeployedFleet.join(release));
  await scene('a rollout completes while each pod is deleted once', async () => {
    const names = (await settledPods()).map((pod) => pod.name).sort();
    const deleteOneOfEachRole = async (turn: number) => {
      await kubectl('delete', 'pods', ...names.filter((_, index) => index % 2 === turn));
      await settledPods();
    };
    await withoutOutage(() => rollThrough(fleet, 'v2', deleteOneOfEachRole));
    ok((await settledPods()).every((pod) => !names.includes(pod.name)));
  });
  await scene('a rollout completes across a helm upgrade', async () => {
    await withoutOutage(() =>
      rollThrough(fleet, 'v3', (turn) => (turn === 0 ? release.upgrade('next') : settledPods())),
    );
    ok((await settledPods()).every((pod) => pod.image === `${IMAGE}:next`));
  });
  conclude(0);
} catch (error) {
  console.error(error);
  console.error(await kubectl('get', 'pods').catch(String));
  console.error(await kubectl('events', '--types=Warning').catch(String));
  console.error(await kubectl('logs', '--prefix', '--selector=app.kubernetes.io/name=hoodcloud').catch(String));
  conclude(1);
} finally {
  await fleet?.dispose();
  await stores?.dispose();
  process.exit(); // the pods still hold connections to the relays
}
