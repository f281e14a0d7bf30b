import { once } from 'node:events';
import { type AddressInfo, createServer, type Server as Listener, type Socket } from 'node:net';
import { create } from '@bufbuild/protobuf';
import {
  type handleUnaryCall,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServiceDefinition,
  status,
} from '@grpc/grpc-js';
import { agentGatewayService } from '@hoodcloud/contracts/wire/agent-gateway-service';
import {
  type ConnectRequest,
  type ConnectResponse,
  type EnrollRequest,
  EnrollResponseSchema,
  type IdentifyRequest,
  IdentifyResponseSchema,
  type JoinRequest,
  JoinResponseSchema,
  type ReportNodeRequest,
  ReportNodeResponseSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { MAX_MESSAGE_BYTES } from '@hoodcloud/contracts/wire/message-limits';
import { hostAndPort } from '../telemetry/status-server.ts';
import { serveConnect } from './connect-handler.ts';
import type { DownloadServer } from './downloads/download-server.ts';
import type { DownloadCall } from './downloads/file-service.ts';
import { peekOpening } from './downloads/first-bytes.ts';
import type { GatewayParts } from './gateway-parts.ts';
import { checkJoin } from './messages/message-checks.ts';
import { type GatewayTls, ServerCertificates } from './server-certificates.ts';
import type { Enroll, ReportNode } from './sessions/agent-enrollment.ts';
import { joinAgent } from './sessions/agent-join.ts';
import { standingOf } from './sessions/authenticate-agent.ts';
import { GatewayError } from './sessions/gateway-error.ts';
import { TokenBucket } from './token-bucket.ts';

/** The grace period for open streams at shutdown. */
const SHUTDOWN_MS = 5_000;

/**
 * Connections pile up while a busy gateway stalls. Their TLS handshakes, the costly part, are done by the time that they
 * could be refused, so sending them away would only add load.
 */
const BURST_SECONDS = 10;

const LOOPBACK = /^(127\.|::ffff:127\.|::1$)/;

/** What the port serves besides agents that have joined. */
export interface Extras {
  readonly enroll: Enroll | null;
  readonly reportNode: ReportNode | null;
  readonly downloads: DownloadServer | null;
  /** With TLS, also accept connections without it from this machine. */
  readonly plainLoopback: boolean;
}

export interface GatewayServer {
  readonly address: string;
  /** New connections get this key and certificate. @throws when the gateway was started without TLS */
  replaceTls(tls: GatewayTls): void;
  /** Waits for streams to close, and destroys the remaining sockets after the grace period. */
  stop(): Promise<void>;
}

/**
 * Starts the gRPC server. It accepts connections through our own listener, because the forced shutdown of grpc-js waits
 * for the peer and would hang on a frozen host.
 * @param listen `host:port`; port 0 takes a free one
 * @throws when the port is taken, or a key or certificate can't be used
 */
export async function startGatewayServer(
  parts: GatewayParts,
  listen: string,
  tls: GatewayTls | null,
  connectsPerSecond: number,
  { enroll, reportNode, downloads, plainLoopback }: Extras,
): Promise<GatewayServer> {
  const server = new Server({
    'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
    'grpc.max_send_message_length': MAX_MESSAGE_BYTES,
    // Keepalives detect a dead host even when the stream is idle.
    'grpc.keepalive_time_ms': 20_000,
    'grpc.keepalive_timeout_ms': 10_000,
    // Nothing reads these statistics, which are kept for every connection.
    'grpc.enable_channelz': 0,
  });
  const admission = new TokenBucket({
    perSecond: connectsPerSecond,
    burst: connectsPerSecond * BURST_SECONDS,
    now: performance.now(),
  });
  const open = new Set<Promise<void>>();
  const { db, log } = parts;
  function unary<Request>(
    serve: (request: Request, peer: string) => Promise<object>,
  ): handleUnaryCall<Request, object> {
    return (call, answer) => {
      const served = serve(call.request, call.getPeer())
        .then((response) => answer(null, response))
        .catch((error: unknown) => answer(joinFailure(log, call.getPeer(), error)));
      track(open, served);
    };
  }
  server.addService(agentGatewayService as ServiceDefinition, {
    identify: unary(async (request: IdentifyRequest) =>
      create(IdentifyResponseSchema, { standing: await standingOf(db, request) }),
    ),
    join: unary(async (request: JoinRequest, peer) => {
      checkJoin(request);
      const joined = await joinAgent(db, request);
      log.info({ node_id: joined.nodeId, node: joined.nodeName, peer }, 'agent joined');
      return create(JoinResponseSchema, joined);
    }),
    ...(enroll && {
      enroll: unary(async (request: EnrollRequest, peer) => {
        const enrolled = await enroll(request);
        log.info({ nodes: enrolled.nodes.map(({ nodeName }) => nodeName), peer }, 'host enrolled');
        return create(EnrollResponseSchema, enrolled);
      }),
    }),
    ...(reportNode && {
      reportNode: unary(async (report: ReportNodeRequest) =>
        create(ReportNodeResponseSchema, await reportNode(report)),
      ),
    }),
    connect: (call: ServerDuplexStream<ConnectRequest, ConnectResponse>) => {
      track(open, serveConnect(parts, admission, call));
    },
    download: (call: DownloadCall) => track(open, parts.files.serve(call)),
  });
  const certificates = tls && new ServerCertificates(tls);
  const injector = server.createConnectionInjector(certificates?.credentials() ?? ServerCredentials.createInsecure());
  // Plaintext would bypass the check of a client certificate.
  const takesPlain = plainLoopback && tls?.clientAuthority === null;
  const plain = takesPlain ? server.createConnectionInjector(ServerCredentials.createInsecure()) : null;
  const sockets = new Set<Socket>();
  const connections = new Set<Promise<void>>();
  const inject = (socket: Socket, into: typeof injector): void => {
    track(connections, new Promise((resolve) => socket.once('close', () => resolve())));
    into.injectConnection(socket);
  };
  const listener = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    if (downloads === null && plain === null) return inject(socket, injector);
    peekOpening(socket, (opening) => {
      if (opening === 'https' && downloads) downloads.accept(socket);
      else if (opening === 'plain' && plain && LOOPBACK.test(socket.remoteAddress ?? '')) inject(socket, plain);
      else inject(socket, injector);
    });
  });
  const port = await bind(listener, listen);
  const destroySockets = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  return {
    address: listen.replace(/:\d+$/, `:${port}`),
    replaceTls: (changed) => {
      if (!certificates) throw new Error('the gateway was started without TLS');
      certificates.replace(changed);
    },
    stop: async () => {
      listener.close();
      const timer = setTimeout(destroySockets, SHUTDOWN_MS);
      await new Promise((resolve) => server.tryShutdown(resolve));
      // It calls back while the last messages, which tell each agent when to reconnect, are still unsent.
      await Promise.all(connections);
      clearTimeout(timer);
      destroySockets(); // downloads, which gRPC does not know of
      await Promise.all(open);
    },
  };
}

function track(open: Set<Promise<void>>, work: Promise<void>): void {
  const tracked = work.finally(() => open.delete(tracked));
  open.add(tracked);
}

function joinFailure(log: GatewayParts['log'], peer: string, error: unknown): { code: number; details: string } {
  if (error instanceof GatewayError) {
    log.warn({ peer }, `join refused: ${error.details}`);
    return { code: error.code, details: error.details };
  }
  log.error({ err: error, peer }, 'join failed');
  return {
    code: status.UNAVAILABLE,
    details: 'internal error in the control plane; retry the join, the token is still valid',
  };
}

async function bind(listener: Listener, listen: string): Promise<number> {
  listener.listen({ ...hostAndPort(listen) });
  await once(listener, 'listening'); // rejects with the listener's error
  return (listener.address() as AddressInfo).port;
}
