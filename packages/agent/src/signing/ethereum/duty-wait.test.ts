import { BeaconMock } from '@hoodcloud/testkit/chains/beacon-mock';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { momentWait } from '../watch/moment-wait.ts';

let chain: BeaconMock;
let server: JsonServer;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  chain = new BeaconMock(100);
  server = await JsonServer.listen(chain.answer);
});
afterEach(async () => {
  vi.useRealTimers();
  await server.close();
});

/** The wait of an execution client beside these validators. Validator 4 attests in slot 100, which has just begun. */
function waitOf(validators: number[], isMissingTurns = false) {
  const siblings = [{ probes: new ComponentProbes({ endpoints: { beacon: { url: server.url } }, validators }) }];
  return momentWait({ component: { probes: new ComponentProbes({}) }, siblings, probes: [] }, [{ isMissingTurns }]);
}

/** @returns what was awaited; null if nothing was */
async function awaited(validators: number[]): Promise<string | null> {
  let event: string | null = null;
  const report = (what: string): void => {
    event = what;
    vi.setSystemTime(Date.now() + 60_000);
  };
  await waitOf(validators)?.({ signal: new AbortController().signal, leftMs: () => 60_000, report });
  return event;
}

it('waits for the attestations that a restart would miss, and for no later one', async () => {
  expect(await awaited([8])).toBeNull();
  expect(await awaited([4, 6, 12])).toBe('validator 6 attests in slot 102');
});

it('waits only for a proposal where every slot has an attestation', async () => {
  const many = [...Array(200).keys()];
  expect(await awaited(many.slice(0, 32))).toBeNull();
  chain.proposers.set(101, 150);
  expect(await awaited(many)).toBe('validator 150 proposes in slot 101');
});

it('does not wait for validators that have exited or stopped attesting', async () => {
  expect(waitOf([4], true)).toBeNull();
  chain.lifecycles.set(4, { status: 'exited_unslashed', exit: 1 });
  expect(await awaited([4])).toBeNull();
});
