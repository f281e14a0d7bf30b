import { expect, it } from 'vitest';
import { checksumOf } from '../host/file-hash.ts';
import { type FakeBehaviour, FakeHost } from '../testing/fake/fake-host.ts';
import { FakeRuntime } from '../testing/fake/fake-runtime.ts';
import { runUpgrade } from '../testing/upgrade/run-upgrade.ts';

const OLD = checksumOf('old binary');

/** The old binary exits on every start, as it does past a fork. */
function hostWith(found: 'given up' | 'restarting' | 'stopped' | 'hanging'): FakeHost {
  const host = new FakeHost(OLD);
  if (found === 'hanging') host.spawn();
  host.behaviours.set(OLD, 'crashes');
  host.gaveUp = found === 'given up';
  host.wanted = found === 'restarting' || found === 'hanging';
  return host;
}

function upgrade(host: FakeHost, behaviour: FakeBehaviour): ReturnType<typeof runUpgrade> {
  const url = `https://releases/${behaviour}`;
  const artifact = { name: 'node', url, checksum: host.publish(url, behaviour, behaviour), member: null };
  return runUpgrade(new FakeRuntime(host), artifact, `/data/${behaviour}`);
}

it.each(['given up', 'restarting'] as const)('starts a node that had crashed and was %s', async (found) => {
  const host = hostWith(found);
  expect(await upgrade(host, 'runs')).toMatchObject({ outcome: 'completed' });
  expect(host.process?.checksum).toBe(checksumOf('runs'));
});

it('leaves a node stopped that somebody had stopped', async () => {
  const host = hostWith('stopped');
  expect(await upgrade(host, 'runs')).toMatchObject({ outcome: 'completed' });
  expect(host).toMatchObject({ installed: checksumOf('runs'), process: null, held: false });
});

it.each(['given up', 'restarting'] as const)(
  'says after an undo that a node that was %s is still down',
  async (found) => {
    const host = hostWith(found);
    expect(await upgrade(host, 'crashes')).toMatchObject({
      outcome: 'rolled_back',
      failure: { message: expect.stringContaining('the node is down, as it was before the upgrade') },
    });
    expect(host).toMatchObject({ installed: OLD, process: null, held: false });
  },
);

it.each([
  ['given up', 'rolled_back'],
  ['hanging', 'failed_rollback'],
] as const)('takes a fixed binary at once after a failed fork on a node that was %s', async (found, outcome) => {
  const host = hostWith(found);
  expect(await upgrade(host, 'crashes')).toMatchObject({ outcome });
  expect(await upgrade(host, 'runs')).toMatchObject({ outcome: 'completed' });
  expect(host.process?.checksum).toBe(checksumOf('runs'));
});
