import { z } from 'zod';
import { EVENT_KINDS, EVENT_SUBJECTS, type EventKind } from '../common/event-kinds.ts';
import { EVENT_DATA } from './event-data.ts';
import { eventMessageSchema } from './event-message.ts';

const ABOUT = `Rollout events, published from the control plane's outbox to JetStream at least once, in order per
rollout. The Nats-Msg-Id header stays the same when an event is published again. Fields may be added to payloads without
notice; schema_version changes when a field is changed or removed.`;

/** `rollout_started` → `RolloutStarted` */
function typeName(kind: EventKind): string {
  return kind.replace(/(?:^|_)(\w)/g, (_, letter: string) => letter.toUpperCase());
}

function channelOf(kind: EventKind) {
  const address = EVENT_SUBJECTS[kind];
  const parameter = /\{(\w+)\}/.exec(address)?.[1] ?? '';
  const whose = parameter.replace('ID', '');
  return {
    address,
    parameters: { [parameter]: { description: `The ID of the ${whose} that the event is about` } },
    messages: { [kind]: { $ref: `#/components/messages/${kind}` } },
  };
}

function messageOf(kind: EventKind) {
  return {
    name: kind,
    contentType: 'application/json',
    headers: {
      type: 'object',
      properties: {
        'Nats-Msg-Id': { type: 'string', description: 'Stays the same when the event is published again.' },
      },
    },
    payload: { $ref: `#/components/schemas/${typeName(kind)}` },
  };
}

function schemaOf(kind: EventKind) {
  const schema = eventMessageSchema.extend({
    kind: z.literal(kind).describe('What happened.'),
    data: EVENT_DATA[kind].describe('The details of this kind of event.'),
  });
  // The input form allows unknown fields, which subscribers must tolerate.
  const { $schema: _, ...rest } = z.toJSONSchema(schema, { io: 'input', target: 'draft-7' });
  return JSON.parse(JSON.stringify(rest).replaceAll('"#/definitions/', '"#/components/schemas/'));
}

function schemas(): Record<string, unknown> {
  const all: Record<string, unknown> = {};
  for (const kind of EVENT_KINDS) {
    const { definitions = {}, ...schema } = schemaOf(kind);
    Object.assign(all, definitions, { [typeName(kind)]: schema });
  }
  return all;
}

function each<Value>(make: (kind: EventKind) => Value): Record<string, Value> {
  return Object.fromEntries(EVENT_KINDS.map((kind) => [kind, make(kind)]));
}

/** The AsyncAPI 3 document: every subject in NATS with the schema of its payload. */
export function asyncApiDocument() {
  return {
    asyncapi: '3.0.0',
    info: {
      title: 'hoodcloud rollout events',
      version: '1.0.0',
      description: ABOUT.replaceAll('\n', ' '),
      license: { name: 'Apache-2.0' },
    },
    defaultContentType: 'application/json',
    channels: each(channelOf),
    operations: each((kind) => ({
      action: 'send',
      channel: { $ref: `#/channels/${kind}` },
      messages: [{ $ref: `#/channels/${kind}/messages/${kind}` }],
    })),
    components: { messages: each(messageOf), schemas: schemas() },
  };
}
