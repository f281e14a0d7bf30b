import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LogReport } from '@hoodcloud/contracts/wire/agent-v1';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { ProcessHost } from '../testing/process-host.ts';
import { shareableLines } from './log-report.ts';

const PATIENT = { timeout: 60_000, interval: 20 };

const SECRETS = [
  '\u001b[36mpassword\u001b[0m=hunter2 port=1',
  'dial postgres://indexer:hunter2@db/chain failed',
  'GET https://rpc.example/?apikey=hunter2 failed',
  'request headers Authorization: Bearer hunter2',
  'headers={"Authorization":"Basic hunter2"}',
  'engine rejected eyJhunter2.eyJpYXQ.c2ln',
  '{"level":"info","secret":"a hunter2 b c"}',
  'started with --wallet-password hunter2 --port 1',
  `mnemonic: ${'abandon '.repeat(11)}hunter`,
];

it.each(SECRETS)('masks %j, wherever a long line is cut', (secret) => {
  for (const length of [0, ...Array.from({ length: 120 }, (_, index) => 870 + index)]) {
    const [line = ''] = shareableLines([`12:00 ${'x'.repeat(length)} ${secret}`]);
    expect(line, `after ${length} characters`).not.toMatch(/hunt|abandon/);
  }
});

it('leaves an ordinary line as it is, without its colours', () => {
  const line = '3:04PM INF committed state block_app_hash=9F86D081884C7D659A2FEAA0C55AD015 height=12 module=state';
  expect(shareableLines([line.replace('INF', '\u001b[32mINF\u001b[0m')])).toEqual([line]);
});

describe('an agent with a running node', () => {
  let host: ProcessHost;
  beforeAll(async () => {
    host = await ProcessHost.make();
    const key = ['-----BEGIN PRIVATE KEY-----', 'hunter2', '-----END PRIVATE KEY-----'].map((line) => `echo ${line}\n`);
    await writeFile(join(host.folder, 'node.sh'), `seq 500\n${key.join('')}while :; do sleep 0.2; done\n`);
    await host.startAgent();
  });
  afterAll(() => host.dispose());

  function ask(lines: number, binaryName = 'node'): Promise<LogReport> {
    const queryId = randomUUID();
    host.gateway.say({ case: 'logQuery', value: { queryId, binaryName, lines } });
    return vi.waitUntil(() => host.gateway.all('logReport').find((one) => one.queryId === queryId), PATIENT);
  }

  it('sends at most 200 lines, and masks a key that begins before them', async () => {
    await expect.poll(async () => (await ask(2)).lines, PATIENT).toEqual(['<secret>', '-----END PRIVATE KEY-----']);
    const { lines } = await ask(100_000);
    expect([lines.length, lines[0]]).toEqual([200, '304']);
  });

  it('names a component that it does not have', async () => {
    expect(await ask(5, 'other')).toMatchObject({ lines: [], error: 'agent.yaml has no component other' });
  });

  it('reports its memory in heartbeats', () => {
    expect(host.gateway.all('heartbeat').at(-1)?.components[0]?.memoryBytes).toBeGreaterThan(0n);
  });
});
