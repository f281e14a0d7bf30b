import { endianness } from 'node:os';
import type { Socket } from '../facts/host-facts.ts';

const LISTEN = '0A';

/** The listening sockets in the text of /proc/net/tcp and tcp6, by inode. */
export function listeningSockets(table: string): Map<string, Socket> {
  const sockets = new Map<string, Socket>();
  for (const line of table.split('\n')) {
    const [, local = '', , state, , , , , , inode] = line.trim().split(/\s+/);
    const [address = '', port = ''] = local.split(':');
    if (state === LISTEN && inode)
      sockets.set(inode, { address: addressText(address), port: Number.parseInt(port, 16) });
  }
  return sockets;
}

/** The kernel prints an address as 32-bit words in the processor's byte order. */
function addressText(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  if (bytes.length === 4 || bytes.toString('hex').startsWith(`${'0'.repeat(20)}ffff`))
    return bytes.subarray(-4).join('.');
  return new URL(`http://[${bytes.toString('hex').replace(/(.{4})(?!$)/g, '$1:')}]`).hostname.slice(1, -1);
}
