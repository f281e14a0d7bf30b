import { create } from '@bufbuild/protobuf';
import { CommandResultSchema, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { countedDatabase } from '@hoodcloud/testkit/counted-database';
import { insertNode } from '@hoodcloud/testkit/rows';
import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { GatewayFixture } from '../../testing/gateway/gateway-fixture.ts';
import { commandAnswers } from './record-result.ts';

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
let fixture: GatewayFixture;
beforeAll(async () => {
  fixture = await GatewayFixture.create();
});
afterAll(() => fixture.dispose());

async function openCommand() {
  const nodeId = await insertNode(fixture.db);
  const { commandId, attemptId } = await fixture.command(nodeId);
  const fields = { commandId, attemptId, operation: Operation.UPGRADE, outcome: Outcome.COMPLETED };
  return { nodeId, commandId, result: create(CommandResultSchema, { ...fields, runningChecksum: nodeId }) };
}

const statusOf = async ({ commandId }: { commandId: string }) => (await fixture.commandRow(commandId)).status;

it('many agents acknowledge and report with as many statements as one', async () => {
  const statements = async (agents: number) => {
    const commands = await Promise.all(Array.from({ length: agents }, openCommand));
    const counted = countedDatabase(fixture.database.url);
    const answers = commandAnswers(counted.db, log);
    await Promise.all(commands.map((command) => answers.acknowledge(command)));
    expect(await Promise.all(commands.map(statusOf))).toEqual(commands.map(() => 'acknowledged'));
    await Promise.all(commands.map(({ nodeId, result }) => answers.record(nodeId, result)));
    for (const { nodeId, commandId } of commands) {
      const stored = { status: 'completed', result: { running_checksum: nodeId } };
      expect(await fixture.commandRow(commandId)).toMatchObject(stored);
      const messages = fixture.db.selectFrom('engine_messages').select('id').where('activity_id', '=', commandId);
      expect(await messages.execute()).toHaveLength(1);
    }
    await counted.dispose();
    return counted.statements();
  };
  expect(await statements(30)).toBe(await statements(1));
});

it('an agent cannot acknowledge or end the command of another, even in the same batch', async () => {
  const [own, other] = [await openCommand(), await openCommand()];
  const answers = commandAnswers(fixture.db, log);
  await Promise.all([
    answers.acknowledge({ ...other, nodeId: own.nodeId }),
    answers.acknowledge({ ...own, nodeId: other.nodeId }),
  ]);
  expect([await statusOf(own), await statusOf(other)]).toEqual(['pending', 'pending']);
  const fates = await Promise.all([answers.record(own.nodeId, other.result), answers.record(own.nodeId, own.result)]);
  expect(fates).toEqual(['unknown', 'applied']);
  expect(await statusOf(other)).toBe('pending');
});

it('a result that comes twice at once is applied once', async () => {
  const { nodeId, result } = await openCommand();
  const answers = commandAnswers(fixture.db, log);
  const fates = await Promise.all([answers.record(nodeId, result), answers.record(nodeId, result)]);
  expect(fates).toEqual(['applied', 'repeated']);
});

it('a locked command holds up no other, and its result is stored once it is free', async () => {
  const [locked, free] = [await openCommand(), await openCommand()];
  const answers = commandAnswers(fixture.db, log);
  const { waiting } = await fixture.db.transaction().execute(async (tx) => {
    await tx.selectFrom('agent_commands').select('id').where('id', '=', locked.commandId).forUpdate().execute();
    await Promise.all([answers.acknowledge(locked), answers.acknowledge(free)]);
    expect(await statusOf(free)).toBe('acknowledged');
    const first = answers.record(locked.nodeId, locked.result);
    expect(await answers.record(free.nodeId, free.result)).toBe('applied');
    return { waiting: first };
  });
  expect(await waiting).toBe('applied');
});

it('a result that the database rejects fails alone', async () => {
  const [rejected, sound] = [await openCommand(), await openCommand()];
  await sql`alter table agent_commands add constraint planted
            check (id <> ${sql.lit(rejected.commandId)} or result is null)`.execute(fixture.db);
  onTestFinished(async () => {
    await sql`alter table agent_commands drop constraint planted`.execute(fixture.db);
  });
  const answers = commandAnswers(fixture.db, log);
  const fates = await Promise.allSettled([rejected, sound].map(({ nodeId, result }) => answers.record(nodeId, result)));
  expect(fates).toMatchObject([{ reason: { constraint: 'planted' } }, { value: 'applied' }]);
});
