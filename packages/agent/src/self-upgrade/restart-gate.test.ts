import { create } from '@bufbuild/protobuf';
import { type Command, CommandSchema, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import { expect, it } from 'vitest';
import type { Handover } from './handover.ts';
import { RestartGate } from './restart-gate.ts';

const command = (operation: Operation, expiresInMs = 60_000): Command =>
  create(CommandSchema, { expiresInMs, upgrade: { operation } });

it('restarts the agent after a running upgrade and before a later one, and never delays a rollback', async () => {
  let handover: Handover | null = null;
  const gate = new RestartGate({ order: async () => handover });
  const events: string[] = [];
  const note = (event: string) => async (): Promise<void> => void events.push(event);
  let finish = (): void => undefined;
  const running = gate.track(new Promise((resolve) => (finish = resolve)));

  const agent = gate.agentCommand(command(Operation.UPGRADE), async (handed) => {
    handover = { command: handed, deadlineAtMs: 0, installId: '' };
    events.push('agent');
  });
  const later = gate.nodeCommand(command(Operation.UPGRADE), note('later upgrade'));
  await gate.nodeCommand(command(Operation.COMPENSATE), note('rollback'));
  expect(events).toEqual(['rollback']);
  finish();
  await Promise.all([running, agent]);
  expect(events).toEqual(['rollback', 'agent']);
  handover = null;
  await later;
  expect(events).toEqual(['rollback', 'agent', 'later upgrade']);
});

it('passes on a command that waited past its deadline as expired', async () => {
  const gate = new RestartGate({ order: async () => null });
  void gate.track(new Promise(() => undefined));
  const left: number[] = [];
  await gate.agentCommand(command(Operation.UPGRADE, 50), async ({ expiresInMs }) => void left.push(expiresInMs));
  expect(left).toEqual([0]);
});
