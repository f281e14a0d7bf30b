import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeMessage, encodeCall, messageSize, ValueReader } from './message.ts';

const RUNS = { seed: 24, numRuns: 300 };
const callWith = (args: string[]): Buffer => encodeCall(7, { path: '/a', interface: 'b.c', member: 'Do', args });
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(/\s/g, ''), 'hex');

it('lays out a call as the D-Bus specification does', () => {
  expect(callWith(['x', ''])).toEqual(
    hex(`6c010001 0d000000 07000000 38000000
      01016f00 02000000 2f610000 00000000  02017300 03000000 622e6300 00000000
      03017300 02000000 446f0000 00000000  08016700 02737300
      01000000 78000000 00000000 00`),
  );
});

it('reads back any arguments, and only once the whole message is there', async () => {
  const property = fc.property(fc.array(fc.string({ unit: 'grapheme' }), { maxLength: 4 }), fc.nat(), (args, cut) => {
    const bytes = callWith(args);
    expect(messageSize(bytes.subarray(0, cut % bytes.length))).toBeNull();
    expect(messageSize(Buffer.concat([bytes, bytes]))).toBe(bytes.length);
    const { member, body } = decodeMessage(bytes);
    const reader = body();
    expect([member, ...args.map(() => reader.read('s'))]).toEqual(['Do', ...args]);
  });
  await fc.assert(property, RUNS);
});

/** {A: an empty a(st), B: (yv) with a double inside, C: (uo)} */
const DICTIONARY = hex(`52000000 00000000
  01000000 4100 05612873742900 000000 00000000 00000000
  01000000 4200 0428797629 00 00000000 09 016400 00000000 0000000000000000
  01000000 4300 0428756f29 00 00000000 05000000 01000000 2f00`);

it('skips the values that are not wanted, whatever their type and padding', () => {
  const values = new ValueReader(DICTIONARY, 0).dictionary('s', (key) => key === 'C');
  expect([...values]).toEqual([['C', [5, '/']]]);
});

it('throws only a RangeError on damaged bytes', async () => {
  const property = fc.property(fc.nat(DICTIONARY.length - 1), fc.nat(255), fc.boolean(), (at, byte, isWanted) => {
    const damaged = Buffer.from(DICTIONARY).fill(byte, at, at + 1);
    try {
      new ValueReader(damaged, 0).dictionary('s', () => isWanted);
    } catch (error) {
      expect(error).toBeInstanceOf(RangeError);
    }
  });
  await fc.assert(property, RUNS);
  expect(() => messageSize(Buffer.from('HTTP/1.1 400 Bad Request'))).toThrow(RangeError);
});
