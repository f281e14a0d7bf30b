import type { Probe } from '@hoodcloud/contracts/wire/agent-v1';
import { expect, it } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import type { RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import type { SigningReader, SigningReading } from '../signing-reader.ts';
import { SigningWatch } from './signing-watch.ts';

const SESSION: Probe[] = [];
const ANSWER = { network: 'test-1', keys: { identity: 'A', count: 1 }, currentTurn: 9 };

const running = (mainPid: number) => ({ state: 'running', mainPid }) as RuntimeStatus;
const watchOf = (read: SigningReader['read']) =>
  new SigningWatch({ component: { probes: new ComponentProbes({}) }, siblings: [] }, [() => ({ unit: 'block', read })]);

it('keeps the turns across restarts and sessions, and nothing else', async () => {
  const watch = watchOf(async ({ pid }, turns) => {
    if (pid === 2) throw new Error('connection refused');
    turns.record(7, 'S');
    turns.record(5, 'M');
    return ANSWER;
  });
  const kept = { unit: 'block', turns: 'M?S', lastTurn: 7n };
  expect(await watch.report(SESSION, running(1))).toEqual({
    network: 'test-1',
    signing: { ...kept, keys: ANSWER.keys, currentTurn: 9n },
  });
  expect(await watch.report(null, { ...running(1), state: 'stopped' })).toEqual({ signing: kept });
  expect(await watch.report([], running(2))).toEqual({ signing: { ...kept, error: 'connection refused' } });
});

it("reports without a slow node's answer, and uses it later only for the process that gave it", async () => {
  const pending: ((reading: SigningReading) => void)[] = [];
  const watch = watchOf(() => new Promise((resolve) => pending.push(resolve)));
  const networkOf = async (pid: number) => (await watch.report(SESSION, running(pid))).network;
  expect([await networkOf(1), await networkOf(1), await networkOf(2)]).toEqual(Array(3).fill(undefined));
  expect(pending).toHaveLength(2);
  pending[1]?.(ANSWER);
  pending[0]?.({ network: 'earlier' });
  await expect.poll(() => networkOf(2), { timeout: 10_000 }).toBe('test-1');
});

it('repeats a long list of local keys only after a change or in a new session', async () => {
  const localKeys = [...'abcdefghij'];
  const watch = watchOf(async () => ({ localKeys }));
  const sent = async (probes: Probe[]) => (await watch.report(probes, running(1))).signing?.localKeys?.ids?.length;
  expect([await sent(SESSION), await sent(SESSION)]).toEqual([10, undefined]);
  localKeys.push('k');
  expect([await sent(SESSION), await sent(SESSION), await sent([])]).toEqual([11, undefined, 11]);
});
