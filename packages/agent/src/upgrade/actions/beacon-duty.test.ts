import { BeaconMock, validatorKey } from '@hoodcloud/testkit/chains/beacon-mock';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ComponentProbes, type ProbeConfig } from '../../probes/component-probes.ts';
import { ProbeFailure } from '../../probes/http-exchange.ts';
import type { ActionParams } from '../executor/action.ts';
import { dutyQuestion } from './duty-question.ts';

let chain: BeaconMock;
let server: JsonServer;
let notes: string[];

beforeEach(async () => {
  chain = new BeaconMock(100);
  server = await JsonServer.listen(chain.answer);
  notes = [];
});
afterEach(() => server.close());

function duty(longestWaitMs: number, thenProceed = false) {
  const beacon = { endpoint: 'beacon', marginMs: 120_000, syncCommittee: true };
  const common = { name: 'eth', at: 'duty', command: [], timeoutMs: 30_000, undo: null, repeatable: true } as const;
  return dutyQuestion({ ...common, beacon, askAgain: { exitCodes: [], longestWaitMs, thenProceed } });
}

/** Only what the duty check uses. */
function params(config: ProbeConfig = {}, onNote: () => void = () => undefined): ActionParams {
  const probes = new ComponentProbes({
    endpoints: { beacon: { url: server.url } },
    validators: [validatorKey(7)],
    ...config,
  });
  const onProgress = (_: number, note: string) => {
    notes.push(note);
    onNote();
  };
  return {
    probes,
    signal: new AbortController().signal,
    inDoubt: false,
    onProgress,
  } as Partial<ActionParams> as ActionParams;
}

it('explains the wait for a proposal, and ends it when the validator is free', async () => {
  chain.proposers.set(110, 7);
  const stop = new AbortController();
  await expect(duty(600_000).execute({ ...params({}, () => stop.abort()), signal: stop.signal })).rejects.toThrow(
    'abort',
  );
  expect(notes).toEqual([
    expect.stringMatching(
      /^on duty \(eth\): validator 7 proposes in slot 110; its next free window starts in about .*, giving up in /,
    ),
  ]);
  chain.proposers.clear();
  await expect(duty(0).execute(params())).resolves.toBeUndefined();
});

it('fails after the longest wait, or proceeds if the profile says so', async () => {
  chain.syncCommittees.set(0, [7]);
  await expect(duty(10).execute(params())).rejects.toMatchObject({
    code: 'still_on_duty',
    message: expect.stringContaining('so it was not stopped: validator 7 is in the sync committee of epochs 0 to 255'),
  });
  await duty(10, true).execute(params());
  expect(notes.at(-1)).toContain('stopping it, as the longest wait is over');
});

it('tells a plan about a duty without waiting', async () => {
  chain.syncCommittees.set(0, [7]);
  expect(await duty(600_000).check?.(params())).toEqual({ notes: [expect.stringMatching(/^on duty \(eth\): /)] });
});

it('does not stop a validator whose duties are unknown', async () => {
  await expect(duty(0).execute(params({ validators: [123_456] }))).rejects.toThrow('knows none of the validators');
  chain.syncing = true;
  await expect(duty(0).execute(params())).rejects.toThrow(/its duties are unknown, because .* answered 503/);
});

it('needs the validators and the endpoint in agent.yaml, unless the host has no validators', async () => {
  await expect(duty(0).execute(params({ validators: undefined }))).rejects.toThrow('needs validators');
  await expect(duty(0).execute(params({ endpoints: {} }))).rejects.toThrow('needs endpoints.beacon');
  await expect(duty(0).execute(params({ endpoints: {}, validators: [] }))).resolves.toBeUndefined();
});

it('uses the loaded keys if agent.yaml lists no validators', async () => {
  chain.syncCommittees.set(0, [7]);
  const ask = (validatorKeys) => duty(0).execute({ ...params({ validators: undefined }), validatorKeys });
  await expect(ask(async () => [validatorKey(7)])).rejects.toThrow('validator 7 is in the sync committee');
  await expect(ask(async () => [validatorKey(8)])).resolves.toBeUndefined();
  await expect(ask(() => Promise.reject(new ProbeFailure('it is down')))).rejects.toThrow(
    'unknown, because it is down',
  );
});
