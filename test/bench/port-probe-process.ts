import { connect } from 'node:net';

/**
 * Probes one TCP port every millisecond, in a separate process so that the benchmark cannot delay a probe. Sends a
 * `Gap` each time the port was closed: from the last connection before a refusal to the first one after it. A probe
 * that hangs (a published port whose container is missing from the neighbour table) counts when it is answered, not
 * when it was sent. After any message from the parent, it sends `open` at the next connection.
 */
export interface Gap {
  readonly closedMs: number;
  /** When the port was open again, milliseconds since 1970. */
  readonly openAgainAt: number;
}

const [host = '', port = ''] = process.argv.slice(2);
const now = () => performance.timeOrigin + performance.now();
let lastOpen: { readonly sentAt: number; readonly at: number } | undefined;
/** When the last refused probe was sent; undefined while the port is open. */
let refusedAt: number | undefined;
let asked = false;

process.on('disconnect', () => process.exit());
process.on('message', () => {
  asked = true;
});

setInterval(() => {
  const sentAt = now();
  const socket = connect({ host, port: Number(port) });
  socket.once('connect', () => {
    socket.destroy();
    answered(sentAt);
  });
  socket.once('error', () => refused(sentAt));
}, 1);

function answered(sentAt: number): void {
  if (refusedAt !== undefined && sentAt < refusedAt) return; // superseded by a later refusal
  const at = now();
  if (refusedAt !== undefined && lastOpen !== undefined) {
    const gap: Gap = { closedMs: at - lastOpen.at, openAgainAt: at };
    process.send?.(gap);
  }
  refusedAt = undefined;
  lastOpen = { sentAt, at };
  if (asked) process.send?.('open');
  asked = false;
}

function refused(sentAt: number): void {
  if (lastOpen !== undefined && sentAt < lastOpen.sentAt) return; // older than the last connection
  refusedAt = Math.max(sentAt, refusedAt ?? 0);
}
