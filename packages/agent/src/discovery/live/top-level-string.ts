import { parseJson } from '../../host/record-file.ts';

const MAX_LENGTH = 256;
const [QUOTE, BACKSLASH, COLON, COMMA] = [0x22, 0x5c, 0x3a, 0x2c];

/**
 * The string value of a key at the top level of a JSON object, read in constant memory. A genesis file can have hundreds
 * of megabytes, with its `chain_id` at the end, and those of other chains nested before it.
 */
export async function topLevelString(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  key: string,
): Promise<string | null> {
  let depth = 0;
  let [isInString, isEscaped, isValue] = [false, false, false];
  let bytes: number[] = [];
  let lastKey: string | null = null;
  for await (const chunk of chunks) {
    for (let index = 0; index < chunk.length; index++) {
      const byte = chunk[index] ?? 0;
      if (isInString && (isEscaped || byte !== QUOTE)) {
        isEscaped = !isEscaped && byte === BACKSLASH;
        if (depth === 1 && bytes.length <= MAX_LENGTH) bytes.push(byte);
      } else if (byte === QUOTE) {
        isInString = !isInString;
        if (isInString || depth !== 1) continue;
        if (isValue && lastKey === key) return decoded(bytes);
        if (!isValue) lastKey = decoded(bytes);
        bytes = [];
      } else if (byte === 0x7b || byte === 0x5b) depth++;
      else if (byte === 0x7d || byte === 0x5d) depth--;
      else if (depth === 1 && (byte === COLON || byte === COMMA)) isValue = byte === COLON;
    }
  }
  return null;
}

function decoded(bytes: readonly number[]): string | null {
  return bytes.length > MAX_LENGTH ? null : parseJson(`"${Buffer.from(bytes).toString('utf8')}"`);
}
