import { compareEntries, lostValues } from './differences.ts';
import { type Comparison, resolve, type Schema, schemaBreaks } from './schema-breaks.ts';

interface Message {
  $ref?: string;
  contentType?: string;
  headers?: Schema;
  payload?: Schema;
}

export interface AsyncApiDocument {
  channels: Record<string, { address: string; messages: Record<string, Message> }>;
}

/** Changes that break a subscriber of `before`. */
export function asyncApiBreaks(before: AsyncApiDocument, after: AsyncApiDocument): string[] {
  const how: Comparison = { direction: 'output', before, after };
  const messageBreaks = (oldRef: Message, currentRef: Message, name: string): string[] => {
    const [old, current] = [resolve(oldRef, before), resolve(currentRef, after)];
    return [
      ...lostValues(old.contentType, current.contentType, `${name}: content type`),
      ...schemaBreaks(old.headers ?? {}, current.headers ?? {}, `${name}: headers`, how),
      ...schemaBreaks(old.payload ?? {}, current.payload ?? {}, `${name}: payload`, how),
    ];
  };
  return compareEntries(
    before.channels,
    after.channels,
    (channel) => `channel ${channel}`,
    (old, current, name) => [
      ...lostValues(old.address, current.address, `${name}: subject`),
      ...compareEntries(old.messages, current.messages, (message) => `message ${message}`, messageBreaks),
    ],
  );
}
