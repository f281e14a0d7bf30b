import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { listen } from './listener.ts';

/** An API whose paused rollout is canceled, in one step, after it has answered so many questions about it. */
async function cancelingAfter(answers: number) {
  let asked = 0;
  const server = createServer(({ url }, response) => {
    const isAboutRollout = url.includes('/rollouts');
    const [status, nodeStatus] = isAboutRollout && asked++ < answers ? ['paused', 'pending'] : ['canceled', 'skipped'];
    const bodies = {
      '/api/v1/rollouts': { items: [{ id: 'r1', binary_name: 'forkd', status }] },
      '/api/v1/rollouts/r1': { status, target_version: 'v1.0.2' },
      '/api/v1/rollouts/r1/nodes': { items: [{ node_name: 'rpc-1', status: nodeStatus }] },
    };
    response.end(JSON.stringify(bodies[url] ?? { items: [], counts: { not_signing: 0 } }));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${server.address().port}`;
  return { url, metricsUrl: `${url}/metrics`, key: 'key' };
}

it('never joins the status of a rollout at one time with its nodes at another', async () => {
  const heard = new Set();
  for (let answers = 0; answers <= 5; answers++) {
    const { rollout } = await listen(await cancelingAfter(answers));
    heard.add(`${rollout.status} with ${rollout.nodes['rpc-1']}`);
  }
  expect([...heard]).toEqual(['canceled with skipped', 'paused with pending']);
});
