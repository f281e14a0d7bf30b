import { readFile } from 'node:fs/promises';
import { ArtifactKind, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { checksumOf } from '../../host/file-hash.ts';
import { ProcessHost } from '../../testing/process-host.ts';
import { ConfigAgent } from '../../testing/upgrade/config-agent.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let host: ProcessHost;
beforeAll(async () => {
  host = await ProcessHost.make();
  await host.startAgent();
});
afterAll(() => host.dispose());

it.each([
  ["is asked for its version in its preset's way", 'cosmos-sdk', 'echo', 'version\n'],
  ['is accepted if it does not know that way', 'gaia', 'false', ''],
])('a new binary %s', async (_, preset, program, trialOutput) => {
  const content = await readFile(`/bin/${program}`);
  const artifact = {
    kind: ArtifactKind.FILE,
    url: host.releases.publish(program, content),
    checksum: checksumOf(content),
  };
  const result = await host.upgrade(preset, 'runs', { operation: Operation.STAGE, preset, artifact });
  expect(result).toMatchObject({ outcome: Outcome.COMPLETED, trialOutput });
});

it('an ordinary upgrade reports what its binary printed, also across a restart of the agent', async () => {
  const agent = await ConfigAgent.create({});
  const result = await agent.crashAt('after:install_artifact', Operation.UPGRADE, {}).finally(() => agent.dispose());
  expect(result).toMatchObject({ outcome: Outcome.COMPLETED, trialOutput: `built as ${agent.target}` });
});
