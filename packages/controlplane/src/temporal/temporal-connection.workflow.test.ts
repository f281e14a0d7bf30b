import { randomUUID } from 'node:crypto';
import { cachedWorkflowBundle } from '@hoodcloud/testkit/cached-workflow-bundle';
import { sharedTemporalAddress } from '@hoodcloud/testkit/temporal';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { readConfig } from '../config/config.ts';
import { TestAuthority } from '../testing/gateway/certificates.ts';
import { type GrpcTlsProxy, startGrpcTlsProxy } from '../testing/network/grpc-tls-proxy.ts';
import { openTemporalClient, type TemporalAddress } from './temporal-connection.ts';
import { installTemporalRuntime, startTemporalWorker } from './temporal-worker.ts';

const authority = new TestAuthority();
let proxy: GrpcTlsProxy;

beforeAll(async () => {
  installTemporalRuntime({ info: () => undefined, warn: () => undefined, error: () => undefined });
  const { key, certificate } = authority.issue('server', 'DNS:temporal.test,IP:127.0.0.1');
  authority.issue('hoodcloud');
  proxy = await startGrpcTlsProxy(sharedTemporalAddress(), { key, cert: certificate, ca: authority.certificate });
});
afterAll(() => {
  proxy.close();
  authority.dispose();
});

function settings(change: NodeJS.ProcessEnv = {}): TemporalAddress {
  return readConfig({
    DATABASE_URL: 'postgres://db/name',
    HOODCLOUD_CONFIG_DIR: '/chains',
    HOODCLOUD_TASK_QUEUE: randomUUID(),
    TEMPORAL_ADDRESS: proxy.address,
    TEMPORAL_API_KEY: 'the-key',
    TEMPORAL_TLS_SERVER_CA_CERT_PATH: authority.path('ca.pem'),
    TEMPORAL_TLS_CLIENT_CERT_PATH: authority.path('hoodcloud.pem'),
    TEMPORAL_TLS_CLIENT_KEY_PATH: authority.path('hoodcloud.key'),
    TEMPORAL_TLS_SERVER_NAME: 'temporal.test',
    ...change,
  }).engine;
}

it.each([
  ['a name', 'temporal.test'],
  ['an IP address', ''],
])(
  'client and worker run a workflow through TLS to %s, with their certificate and API key on every call',
  async (_, name) => {
    proxy.calls.length = 0;
    const temporal = settings({ TEMPORAL_TLS_SERVER_NAME: name });
    const activities = { UpdateGroupProgress: async () => ({ kind: 'finish', status: 'completed' }) };
    const worker = await startTemporalWorker({ ...temporal, bundle: await cachedWorkflowBundle(), activities });
    onTestFinished(worker.shutdown);
    const { client, close } = openTemporalClient(temporal);
    onTestFinished(close);

    const result = await client.workflow.execute('RolloutGroupWorkflow', {
      workflowId: randomUUID(),
      taskQueue: temporal.taskQueue,
      args: [{ version: 1, groupId: randomUUID() }],
    });

    expect(result).toBe('completed');
    const methods = proxy.calls.map(({ headers }) => headers[':path']?.split('/').at(-1));
    expect(methods).toEqual(expect.arrayContaining(['StartWorkflowExecution', 'RespondWorkflowTaskCompleted']));
    for (const { client, headers } of proxy.calls) {
      expect([client, headers.authorization, headers['temporal-namespace']]).toEqual([
        'hoodcloud',
        'Bearer the-key',
        'default',
      ]);
    }
  },
);

it.each([
  ['no client certificate', { TEMPORAL_TLS_CLIENT_CERT_PATH: '', TEMPORAL_TLS_CLIENT_KEY_PATH: '' }],
  ['an unknown CA', { TEMPORAL_TLS_SERVER_CA_CERT_PATH: '' }],
  ['an unknown CA at an IP address', { TEMPORAL_TLS_SERVER_CA_CERT_PATH: '', TEMPORAL_TLS_SERVER_NAME: '' }],
  ['another IP address', { TEMPORAL_TLS_SERVER_NAME: '127.0.0.2' }],
  ['another server name', { TEMPORAL_TLS_SERVER_NAME: 'other.test' }],
])('with %s, neither connects and the key is not delivered', async (_, change) => {
  const temporal = settings({ ...change, TEMPORAL_API_KEY: 'undelivered' });
  const { client, close } = openTemporalClient(temporal);
  onTestFinished(close);
  await expect(
    client.withDeadline(Date.now() + 1000, () => client.workflowService.getSystemInfo({})),
  ).rejects.toThrow();
  const bundle = await cachedWorkflowBundle();
  await expect(startTemporalWorker({ ...temporal, bundle, activities: {} })).rejects.toThrow();
  expect(proxy.calls.map(({ headers }) => headers.authorization)).not.toContain('Bearer undelivered');
});
