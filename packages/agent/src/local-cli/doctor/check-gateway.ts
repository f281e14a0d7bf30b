import { once } from 'node:events';
import { connect as connectPlain, isIP, type Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls, type TLSSocket } from 'node:tls';
import type { ControlPlaneConfig } from '../../config/agent-config.ts';
import { readPem } from '../../connection/gateway-channel.ts';
import { describeError } from '../../errors/agent-error.ts';
import { readContact } from '../../state/gateway-contact.ts';
import { type Check, type Finding, ok, trouble, warning } from './finding.ts';

const CONNECT_MS = 10_000;
const EXPIRES_SOON_MS = 14 * 86_400_000;
const CHECK = 'gateway';
const REFUSED = /credential|was removed|can no longer connect/;
const MOVED = 'If the server has a new address or CA, run the line from `hoodctl join-command` on this host';

/** Connects to the gateway as the agent would and checks its certificate, without sending a request. */
export const checkGateway: Check = async ({ config }) => {
  const { address, tls } = config.control_plane;
  const contact = await readContact(config.state_dir);
  const last = contact?.last_contact_at ?? 'never';
  try {
    const socket = await dial(config.control_plane);
    const findings = [security(address, tls === null ? null : (socket as TLSSocket))];
    socket.destroy();
    if (contact?.connected !== false || !REFUSED.test(contact.reason)) return findings;
    const todo = 'do as the gateway says; the agent tries again within a minute';
    return [trouble(CHECK, `${address} refused the agent: ${contact.reason}`, todo)];
  } catch (error) {
    const found = `the gateway ${address} can't be reached: ${describeError(error).message}; last contact ${last}`;
    return [trouble(CHECK, found, whatToDo(error, config.control_plane))];
  }
};

function security(address: string, socket: TLSSocket | null): Finding {
  const useTls = 'set control_plane.tls: a connection without TLS is for development only';
  if (socket === null) return warning(CHECK, `${address} is reachable without TLS`, useTls);
  const until = new Date(socket.getPeerCertificate().valid_to);
  const found = `${address} is reachable, and its certificate is valid until ${until.toISOString()}`;
  if (until.getTime() - Date.now() > EXPIRES_SOON_MS) return ok(CHECK, found);
  return warning(CHECK, found, "renew the gateway's certificate: agents reject it once it expires");
}

async function dial({ address, tls }: ControlPlaneConfig): Promise<Socket> {
  const at = address.lastIndexOf(':');
  const [host, port] = [address.slice(0, at).replace(/^\[|\]$/g, ''), Number(address.slice(at + 1))];
  if (tls === null) return connected(connectPlain({ host, port }), 'connect');
  const [ca, cert, key] = await Promise.all([tls.ca_file, tls.cert_file, tls.key_file].map(readPem));
  const name = tls.server_name ?? host;
  const servername = isIP(name) === 0 ? name : ''; // SNI does not allow an IP address
  const options = { host, port, servername, ALPNProtocols: ['h2'], ca, cert, key };
  return connected(
    connectTls({ ...options, checkServerIdentity: (_, peer) => checkServerIdentity(name, peer) }),
    'secureConnect',
  );
}

async function connected(socket: Socket, event: 'connect' | 'secureConnect'): Promise<Socket> {
  const timer = setTimeout(() => socket.destroy(new Error(`no response within ${CONNECT_MS / 1000} s`)), CONNECT_MS);
  await once(socket, event).finally(() => clearTimeout(timer));
  return socket;
}

const HINTS: Readonly<Record<string, string>> = {
  ENOTFOUND: 'correct control_plane.address, or the name server of this host',
  EAI_AGAIN: 'the name server of this host does not answer: see /etc/resolv.conf',
  ECONNREFUSED: 'the gateway is down, or control_plane.address names another port',
  CERT_HAS_EXPIRED: 'renew the certificate of the gateway, or set the clock of this host',
  CERT_NOT_YET_VALID: 'set the clock of this host',
  ERR_TLS_CERT_ALTNAME_INVALID: "use the name in the gateway's certificate, or set control_plane.tls.server_name",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: "set control_plane.tls.ca_file to the gateway's CA",
  DEPTH_ZERO_SELF_SIGNED_CERT: "set control_plane.tls.ca_file to the gateway's CA",
  SELF_SIGNED_CERT_IN_CHAIN: "set control_plane.tls.ca_file to the gateway's CA",
  ENOENT: 'a file named in control_plane.tls does not exist',
};

function whatToDo(error: unknown, { address }: ControlPlaneConfig): string {
  const code = error instanceof Error && 'code' in error ? String(error.code) : '';
  const hint = HINTS[code] ?? `check that this host can reach ${address}: firewall, route, gateway`;
  return `${hint}. ${MOVED}. Meanwhile nodes keep running, and \`hoodcloud-agent rollback\` still works`;
}
