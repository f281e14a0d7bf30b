/**
 * The part of the D-Bus wire format that the agent needs: method calls with string arguments, and reading what systemd
 * sends. Only little-endian messages are read, which is what systemd writes on the agent's platforms.
 * The library `@homebridge/dbus-native` takes 10 MB, decodes all 400 properties of a unit,
 * and after its handshake the first call on systemd's private socket usually stalls.
 */

export const MESSAGE_TYPE = { call: 1, reply: 2, error: 3, signal: 4 } as const;
const FIELD = { path: 1, interface: 2, member: 3, replySerial: 5, signature: 8 } as const;
const LITTLE_ENDIAN = 0x6c;
const PROTOCOL_VERSION = 1;
/** Up to and including the length of the header fields. */
const FIXED_HEADER_BYTES = 16;
const FIELDS_LENGTH_AT = 12;
/** By the first character of a type. That of a number is also its size. */
const ALIGNMENT: Readonly<Record<string, number>> = {
  ...{ y: 1, g: 1, v: 1, n: 2, q: 2, b: 4, i: 4, u: 4, h: 4, s: 4, o: 4, a: 4 },
  ...{ x: 8, t: 8, d: 8, '(': 8, '{': 8 },
};

export interface MethodCall {
  readonly path: string;
  readonly interface: string;
  readonly member: string;
  readonly args: readonly string[];
}

/** An array of bytes is a Buffer. Other arrays and structs are arrays, and a variant is its content. */
export type BusValue = string | number | bigint | boolean | Buffer | readonly BusValue[];

export interface Message {
  readonly type: number;
  /** The serial of the call that it answers; 0 for a signal. */
  readonly replySerial: number;
  /** The name of a signal; '' for a reply. */
  readonly member: string;
  /** A new reader at the first argument. */
  readonly body: () => ValueReader;
}

export function encodeCall(serial: number, call: MethodCall): Buffer {
  const field = (code: number, type: 's' | 'o' | 'g', value: string): Buffer =>
    Buffer.concat([Buffer.of(code), encodeText('g', type), encodeText(type, value)]);
  const fields = joinAligned(8, [
    field(FIELD.path, 'o', call.path),
    field(FIELD.interface, 's', call.interface),
    field(FIELD.member, 's', call.member),
    field(FIELD.signature, 'g', 's'.repeat(call.args.length)),
  ]);
  const body = joinAligned(
    4,
    call.args.map((arg) => encodeText('s', arg)),
  );
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  fixed.set([LITTLE_ENDIAN, MESSAGE_TYPE.call, 0, PROTOCOL_VERSION]);
  fixed.writeUInt32LE(body.length, 4);
  fixed.writeUInt32LE(serial, 8);
  fixed.writeUInt32LE(fields.length, FIELDS_LENGTH_AT);
  return joinAligned(8, [fixed, fields, body]);
}

/**
 * The size of the message at the start of the bytes; null until all of it is there.
 * @throws RangeError if they are not a little-endian message
 */
export function messageSize(bytes: Buffer): number | null {
  if (bytes.length < FIXED_HEADER_BYTES) return null;
  if (bytes[0] !== LITTLE_ENDIAN || bytes[3] !== PROTOCOL_VERSION) throw new RangeError('not a D-Bus message');
  const size = bodyOffset(bytes) + bytes.readUInt32LE(4);
  return size <= bytes.length ? size : null;
}

/** @throws RangeError if it is malformed */
export function decodeMessage(bytes: Buffer): Message {
  const fields = new ValueReader(bytes, FIELDS_LENGTH_AT).dictionary(
    'y',
    (code) => code === FIELD.replySerial || code === FIELD.member,
  );
  return {
    type: bytes.readUInt8(1),
    replySerial: Number(fields.get(FIELD.replySerial) ?? 0),
    member: String(fields.get(FIELD.member) ?? ''),
    body: () => new ValueReader(bytes, bodyOffset(bytes)),
  };
}

/** Reads the values of one message in order. Every method throws a RangeError if the message is malformed. */
export class ValueReader {
  readonly #bytes: Buffer;
  #at: number;

  constructor(message: Buffer, at: number) {
    this.#bytes = message;
    this.#at = at;
  }

  /** @param type one complete type, such as `s` or `a(uo)` */
  read(type: string): BusValue {
    const bytes = this.#bytes;
    switch (type[0]) {
      case 's':
      case 'o':
        return this.#text(bytes.readUInt32LE(this.#take(4)));
      case 'g':
        return this.#signature();
      case 'v':
        return this.read(this.#signature());
      case 'y':
        return bytes.readUInt8(this.#take(1));
      case 'b':
        return bytes.readUInt32LE(this.#take(4)) !== 0;
      case 'u':
        return bytes.readUInt32LE(this.#take(4));
      case 'i':
        return bytes.readInt32LE(this.#take(4));
      case 't':
        return bytes.readBigUInt64LE(this.#take(8));
      case 'a':
        return this.#array(type.slice(1));
      case '(':
        this.#at = aligned(this.#at, 8);
        return membersOf(type).map((member) => this.read(member));
      default:
        throw new RangeError(`D-Bus type "${type}" is not read`);
    }
  }

  /** Reads an array of keys and variants. Unwanted values are skipped: a unit has hundreds of properties. */
  dictionary(keyType: 's' | 'y', isWanted: (key: BusValue) => boolean): Map<BusValue, BusValue> {
    const entries = new Map<BusValue, BusValue>();
    const end = this.#arrayEnd('{');
    // Property names are ASCII, and decoding them at once is much faster than one by one.
    const text = this.#bytes.toString('latin1', 0, end);
    while (this.#at < end) {
      this.#at = aligned(this.#at, 8);
      const key = keyType === 's' ? text.slice(this.#skipString(), this.#at - 1) : this.read(keyType);
      if (isWanted(key)) entries.set(key, this.read('v'));
      else this.#skip(this.#signature());
    }
    return entries;
  }

  #skip(type: string): void {
    const code = type[0];
    if (code === 'v') this.#skip(this.#signature());
    else if (code === 'a') this.#at = this.#arrayEnd(type.slice(1));
    else if (code === 's' || code === 'o') this.#skipString();
    else if (code === 'g') this.#signature();
    else if (code === '(') {
      this.#at = aligned(this.#at, 8);
      for (const member of membersOf(type)) this.#skip(member);
    } else this.#take(alignmentOf(type));
  }

  /** Moves past a string and returns the offset of its text. */
  #skipString(): number {
    return this.#take(this.#bytes.readUInt32LE(this.#take(4)) + 1, 1);
  }

  #array(element: string): BusValue {
    const end = this.#arrayEnd(element);
    if (element === 'y') return this.#bytes.subarray(this.#take(end - this.#at, 1), end);
    const values: BusValue[] = [];
    while (this.#at < end) values.push(this.read(element));
    return values;
  }

  /** Reads an array's length, and moves to its first element. */
  #arrayEnd(element: string): number {
    const length = this.#bytes.readUInt32LE(this.#take(4));
    this.#at = aligned(this.#at, alignmentOf(element));
    if (this.#at + length > this.#bytes.length) throw new RangeError('a D-Bus array is longer than its message');
    return this.#at + length;
  }

  #signature(): string {
    const length = this.#bytes[this.#take(1)] ?? 0;
    return length === 1 ? String.fromCharCode(this.#bytes[this.#take(2, 1)] ?? 0) : this.#text(length);
  }

  #text(length: number): string {
    const start = this.#take(length + 1, 1);
    return this.#bytes.toString('utf8', start, start + length);
  }

  /** Moves past a value and returns its offset. */
  #take(size: number, alignment = size): number {
    const start = aligned(this.#at, alignment);
    this.#at = start + size;
    if (this.#at > this.#bytes.length) throw new RangeError('a D-Bus value is longer than its message');
    return start;
  }
}

/** The complete types inside a struct's parentheses. */
function membersOf(struct: string): string[] {
  const members: string[] = [];
  let [member, depth] = ['', 0];
  for (const code of struct.slice(1, -1)) {
    member += code;
    depth += Number('({'.includes(code)) - Number(')}'.includes(code));
    if (depth > 0 || code === 'a') continue;
    members.push(member);
    member = '';
  }
  if (members.length === 0) throw new RangeError('a D-Bus struct is empty');
  return members;
}

function alignmentOf(type: string): number {
  const alignment = ALIGNMENT[type[0] ?? ''];
  if (alignment === undefined) throw new RangeError(`"${type}" is not a D-Bus type`);
  return alignment;
}

/** @param alignment a power of two */
function aligned(offset: number, alignment: number): number {
  return offset + (-offset & (alignment - 1));
}

function bodyOffset(message: Buffer): number {
  return aligned(FIXED_HEADER_BYTES + message.readUInt32LE(FIELDS_LENGTH_AT), 8);
}

function encodeText(type: 's' | 'o' | 'g', text: string): Buffer {
  const [prefix, length] = [type === 'g' ? 1 : 4, Buffer.byteLength(text)];
  const bytes = Buffer.alloc(prefix + length + 1);
  bytes.writeUIntLE(length, 0, prefix);
  bytes.write(text, prefix);
  return bytes;
}

/** Pads each part but the last. */
function joinAligned(alignment: number, parts: readonly Buffer[]): Buffer {
  return Buffer.concat(
    parts.map((part, index) =>
      index === parts.length - 1 ? part : Buffer.concat([part], aligned(part.length, alignment)),
    ),
  );
}
