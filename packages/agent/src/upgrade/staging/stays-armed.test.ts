import { randomUUID } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ArtifactKind, type CommandResult, CommandType, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { longTest } from '@hoodcloud/testkit/long-test';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { checksumOf } from '../../host/file-hash.ts';
import { statusReport, statusText } from '../../local-cli/status/status-report.ts';
import { writeWithFolders } from '../../testing/conformance/conformance.ts';
import { ProcessHost } from '../../testing/process-host.ts';
import { testArtifact } from '../../testing/runtime/test-artifacts.ts';
import { moveAside } from './set-aside.ts';
import { StagedCommands } from './staged-commands.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const PATIENT = { timeout: 60_000, interval: 50 };
const PLAN = { height: 500n, planName: 'v2' };
const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };
/** Writes its plan file and exits, as a node does at the height, once the file `halt` exists. */
const NODE = `
[ "$(tail -c 8 /proc/$$/exe)" = crashing ] && exit 2
while :; do
  if [ -e "$1/halt" ]; then
    rm "$1/halt"
    echo '{"name":"v2","height":500}' > "$1/data/upgrade-info.json"
    echo 'UPGRADE "v2" NEEDED at height: 500: '
    exit 1
  fi
  sleep 0.1
done`.replaceAll('$1', '$(dirname "$0")');

let host: ProcessHost;
let fork: Release;

interface Release {
  readonly attemptId: string;
  readonly url: string;
  readonly checksum: string;
  readonly files?: { path: string; url: string; checksum: string }[];
}

async function publish(name: string, content?: Buffer, stalls = false): Promise<Release> {
  const file = content ?? Buffer.concat([await testArtifact('runs'), Buffer.from(name)]);
  const url = host.releases.publish(name, file, ...(stalls ? [{ kind: 'stall', afterBytes: 10 } as const] : []));
  return { attemptId: name, url, checksum: checksumOf(file) };
}

function send(operation: Operation, { attemptId, ...files }: Release, activation?: typeof PLAN) {
  const commandId = randomUUID();
  const artifact = { kind: ArtifactKind.FILE, ...files };
  const upgrade = { attemptId, operation, binaryName: 'node', artifact, budgets: { stableMs: 300 } };
  const armed = { ...upgrade, ...(activation && { activation }) };
  host.gateway.command({ commandId, type: CommandType.UPGRADE, expiresInMs: 120_000, upgrade: armed });
  return resultThat((result) => result.commandId === commandId);
}

function resultThat(isIt: (result: CommandResult) => boolean): Promise<CommandResult> {
  return vi.waitUntil(() => host.gateway.all('commandResult').find(isIt), PATIENT);
}

/** The node halts, and its agent swaps to a release that it has downloaded once. */
async function expectSwapTo({ attemptId, checksum }: Release): Promise<void> {
  await writeWithFolders(join(host.folder, 'halt'), '', 0o644);
  const swap = await resultThat((result) => result.attemptId === attemptId && result.operation === Operation.UPGRADE);
  expect(swap).toMatchObject({ ...COMPLETED, runningChecksum: checksum });
  expect(host.releases.requestsFor(attemptId).filter(({ method }) => method === 'GET')).toHaveLength(1);
  expect(await readdir(join(host.folder, 'bin'))).toEqual(['node']);
}

beforeEach(async () => {
  host = await ProcessHost.make();
  await writeWithFolders(join(host.folder, 'node.sh'), NODE, 0o644);
  await writeWithFolders(join(host.folder, 'data', 'state'), '', 0o644);
  await host.startAgent();
  fork = await publish('fork');
  expect(await send(Operation.STAGE, fork, PLAN)).toMatchObject(COMPLETED);
});
afterEach(() => host.dispose());

test('a replacement that cannot be staged leaves the node armed with the earlier release', async () => {
  const hotfix = await publish('hotfix');
  const broken = {
    checksum_mismatch: { ...hotfix, checksum: checksumOf('another build') },
    download_refused: { ...hotfix, url: `${hotfix.url}-missing` },
    not_executable: await publish('text', Buffer.from('not a program')),
  };
  for (const [errorCode, release] of Object.entries(broken)) {
    expect(await send(Operation.STAGE, release, PLAN)).toMatchObject({ outcome: Outcome.REFUSED, errorCode });
    await send(Operation.UNSTAGE, release);
  }
  await expectSwapTo(fork);
});

test('a replacement that is staged takes over', async () => {
  const hotfix = await publish('hotfix');
  expect(await send(Operation.STAGE, hotfix, PLAN)).toMatchObject(COMPLETED);
  await send(Operation.UNSTAGE, fork);
  await expectSwapTo(hotfix);
});

longTest('a release of several files outlasts a patch and a failed replacement', async () => {
  const { url, checksum } = await publish('library', Buffer.from('a library'));
  const tree = { ...(await publish('tree')), files: [{ path: 'libvm.so', url, checksum }] };
  expect(await send(Operation.STAGE, tree, PLAN)).toMatchObject(COMPLETED);
  expect(await send(Operation.UPGRADE, await publish('patch'))).toMatchObject(COMPLETED);
  await send(Operation.STAGE, { ...(await publish('hotfix')), checksum: checksumOf('another build') }, PLAN);
  await writeWithFolders(join(host.folder, 'halt'), '', 0o644);
  const swap = await resultThat(({ attemptId, operation }) => attemptId === 'tree' && operation === Operation.UPGRADE);
  expect([swap, await host.file('bin', 'libvm.so')]).toMatchObject([COMPLETED, 'a library']);
  expect(host.releases.requestsFor('library').filter(({ method }) => method === 'GET')).toHaveLength(1);
});

test('a release for another height disarms the earlier one, even if it cannot be staged', async () => {
  const moved = { ...(await publish('moved')), checksum: checksumOf('another build') };
  await send(Operation.STAGE, moved, { ...PLAN, height: 600n });
  expect(await readdir(join(host.folder, 'state', 'staged'))).toEqual([]);
  expect(await readdir(join(host.folder, 'bin'))).toEqual(['node']);
});

test('patches that fail or succeed leave the node armed, and the undo of the fork returns to the patch', async () => {
  const crashing = await publish('crashing');
  expect(await send(Operation.UPGRADE, crashing)).toMatchObject({ outcome: Outcome.ROLLED_BACK });
  const patch = await publish('patch');
  expect(await send(Operation.UPGRADE, patch)).toMatchObject({ ...COMPLETED, runningChecksum: patch.checksum });
  await send(Operation.CONFIRM, patch);
  await expectSwapTo(fork);
  const undone = await send(Operation.COMPENSATE, fork);
  expect(undone).toMatchObject({ outcome: Outcome.ROLLED_BACK, installedChecksum: patch.checksum });
});

test.each([
  ['a replacement', Operation.STAGE, PLAN],
  ['a patch', Operation.UPGRADE, undefined],
])('%s whose download hangs gives way to the swap', async (_, operation, activation) => {
  const result = send(operation, await publish('slow', undefined, true), activation);
  await vi.waitUntil(() => host.releases.requestsFor('slow').some(({ method }) => method === 'GET'), PATIENT);
  await expectSwapTo(fork);
  expect(await result).toMatchObject({ errorCode: 'swap_due' });
});

longTest('an agent that was killed while the release had made room finds it again', async () => {
  await host.stopAgent();
  const orders = await StagedCommands.open(join(host.folder, 'state'));
  const aside = [join(host.folder, 'bin', '.download-node')];
  for (const order of await orders.list()) await orders.keep({ ...order, aside });
  await moveAside(aside);
  await writeWithFolders(aside[0] ?? '', 'another release', 0o755);
  await host.startAgent();
  await expectSwapTo(fork);
});

test('the status on the host shows the arming, also without the agent', async () => {
  await host.stopAgent();
  expect(statusText(await statusReport(host.config))).toMatch(/armed {6}.*at height 500/);
  await host.startAgent();
  await send(Operation.STAGE, fork);
  expect((await statusReport(host.config)).components).toMatchObject([{ armed: null }]);
});

test.each([
  ['a cancel', Operation.UNSTAGE],
  ['a pause', Operation.STAGE],
])(
  '%s that has waited for the agent goes before the swap of a node that has halted meanwhile',
  async (_, operation) => {
    const old = await readFile(join(host.folder, 'bin', 'node'));
    await host.stopAgent();
    await writeWithFolders(join(host.folder, 'halt'), '', 0o644);
    await vi.waitFor(() => host.file('data', 'upgrade-info.json'), PATIENT);
    host.gateway.deliveryDelayMs = 5_000;
    const answer = send(operation, fork);
    await host.startAgent();
    expect(await answer).toMatchObject(COMPLETED);
    expect(checksumOf(await readFile(join(host.folder, 'bin', 'node')))).toBe(checksumOf(old));
  },
);
