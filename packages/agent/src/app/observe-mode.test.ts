import { join } from 'node:path';
import { ArtifactKind, CommandType, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { checksumOf } from '../host/file-hash.ts';
import { ProcessHost } from '../testing/process-host.ts';
import { StagedCommands } from '../upgrade/staging/staged-commands.ts';
import { requireNothingUnderWay } from './observe-mode.ts';

const PATIENT = { timeout: 60_000, interval: 10 };

let host: ProcessHost;
beforeAll(async () => {
  host = await ProcessHost.make({}, { observe: true });
  await host.startAgent();
});
afterAll(() => host.dispose());

function upgradeFor(attemptId: string, operation: Operation) {
  const artifact = {
    kind: ArtifactKind.FILE,
    url: host.releases.publish('v2', Buffer.from('v2')),
    checksum: checksumOf('v2'),
  };
  const configFiles = [{ path: join(host.folder, 'etc', 'config.toml'), content: Buffer.from('peers = 100\n') }];
  return { attemptId, operation, binaryName: 'node', targetVersion: 'v2', artifact, configFiles };
}

it('tells the control plane that it only observes', () => {
  expect(host.gateway.all('hello')[0]?.observeOnly).toBe(true);
});

it('refuses every operation, even one that it does not know, and changes nothing', async () => {
  const operations = [...Object.values(Operation).filter((value) => typeof value === 'number'), 99 as Operation];
  for (const operation of operations) {
    const upgrade = upgradeFor(`attempt-${operation}`, operation);
    host.gateway.command({ commandId: upgrade.attemptId, type: CommandType.UPGRADE, expiresInMs: 60_000, upgrade });
  }
  await vi.waitUntil(() => host.gateway.all('commandResult').length >= operations.length, PATIENT);
  expect(host.gateway.all('commandResult')).toMatchObject(
    operations.map((operation) => ({ operation, outcome: Outcome.REFUSED, errorCode: 'observe_only' })),
  );
  expect(host.releases.requests).toEqual([]);
  expect(await host.file('etc', 'config.toml')).toBe('peers = 10\n');
});

it('refuses the checks of a plan', async () => {
  const upgrade = upgradeFor('planned', Operation.UPGRADE);
  host.gateway.say({ case: 'preflight', value: { preflightId: 'p', upgrade, withDiffs: true, expiresInMs: 60_000 } });
  const result = await vi.waitUntil(() => host.gateway.all('preflightResult')[0], PATIENT);
  expect(result).toMatchObject({ refusals: [{ code: 'observe_only' }], configs: [] });
});

it('cannot be turned on while an upgrade is staged, which would still swap the binary', async () => {
  const config = { ...host.config, state_dir: join(host.folder, 'other-state') };
  const staged = { attemptId: 'a', binaryName: 'node', payload: {}, installedChecksum: '', wantedRunning: true };
  await (await StagedCommands.open(config.state_dir)).keep({ ...staged, format: 1, stagedAtMs: 0 });
  await expect(requireNothingUnderWay(config)).rejects.toThrow('an upgrade of node is staged');
});
