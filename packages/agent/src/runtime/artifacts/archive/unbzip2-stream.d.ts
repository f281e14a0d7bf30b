declare module 'unbzip2-stream/lib/bit_iterator.js' {
  const bitIterator: (next: () => Uint8Array) => { readonly bytesRead: number };
  export = bitIterator;
}

declare module 'unbzip2-stream/lib/bzip2.js' {
  const bzip2: {
    /** @returns the stream's block size, in units of 100,000 bytes */
    header(bits: object): number;
    /** Expands one block. @returns the checksum so far; null at the end of the stream */
    decompress(bits: object, write: (byte: number) => void, work: Int32Array, size: number, crc: number): number | null;
  };
  export = bzip2;
}
