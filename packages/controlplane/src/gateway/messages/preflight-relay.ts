import { create, toBinary } from '@bufbuild/protobuf';
import {
  type Preflight,
  type PreflightResult,
  PreflightResultSchema,
  PreflightSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import {
  type PreflightAnswer,
  readPreflightCommands,
  storePreflightAnswers,
  takeDuePreflights,
} from '../../commands/preflight-store.ts';
import { batched } from '../../db/batched.ts';
import type { CommandDeliveryOptions } from './command-delivery.ts';
import { type DueQuery, QueryRelay } from './query-relay.ts';

type PreflightRelayOptions = Pick<CommandDeliveryOptions, 'db' | 'log' | 'streams' | 'openPayload'>;

/**
 * Passes a plan's questions to the agents of this gateway and stores their answers together. Nothing is retried: after
 * a failure the plan says that these hosts did not answer.
 */
export function preflightRelay(options: PreflightRelayOptions): QueryRelay<Preflight, PreflightResult> {
  const store = batched((answers: PreflightAnswer[]) => storePreflightAnswers(options.db, answers));
  return new QueryRelay<Preflight, PreflightResult>({
    ...options,
    subject: 'preflight',
    take: (_, nodeIds) => takePreflights(options, nodeIds),
    send: (stream, query) => stream.send({ case: 'preflight', value: query }),
    store: async (_, nodeId, result) => {
      const encoded = Buffer.from(toBinary(PreflightResultSchema, result));
      await store({ preflightId: result.preflightId, nodeId, result: encoded });
    },
  });
}

/** Commands can be large, so each is sent before the next is read. */
async function* takePreflights(
  { db, openPayload }: PreflightRelayOptions,
  nodeIds: readonly string[],
): AsyncGenerator<DueQuery<Preflight>> {
  const due = Map.groupBy(await takeDuePreflights(db, nodeIds), ({ commandId }) => commandId);
  for await (const { id, payload, withDiffs, expiresInMs } of readPreflightCommands(db, [...due.keys()])) {
    const upgrade = decodeUpgradePayload(openPayload(payload));
    const question = { upgrade, withDiffs, expiresInMs: Math.max(0, Math.ceil(expiresInMs)) };
    for (const { nodeId, preflightId } of due.get(id) ?? []) {
      yield { nodeId, query: create(PreflightSchema, { ...question, preflightId }) };
    }
  }
}
