import { once } from 'node:events';
import { type AddressInfo, createServer, type Server as Listener, type Socket } from 'node:net';
import { create } from '@bufbuild/protobuf';
import {
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServiceDefinition,
  type sendUnaryData,
  status,
} from '@grpc/grpc-js';
import { agentGatewayService } from '@hoodcloud/contracts/wire/agent-gateway-service';
import {
  type ConnectRequest,
  type ConnectResponse,
  type EnrollRequest,
  type EnrollResponse,
  EnrollResponseSchema,
  type IdentifyRequest,
  type IdentifyResponse,
  IdentifyResponseSchema,
  type JoinRequest,
  type JoinResponse,
  JoinResponseSchema,
  type ReportNodeRequest,
  type ReportNodeResponse,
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
import { standingOf } from './sessions/agent-standing.ts';
import { GatewayError } from './sessions/gateway-error.ts';
import { TokenBucket } from './token-bucket.ts';

/** The grace period for open streams at shutdown. */
const SHUTDOWN_MS = 5_000;

const LOOPBACK = /^(127\.|::ffff:127\.|::1$)/;

/** What the port serves besides agents that have joined. */
export interface Extras {
  readonly enroll: Enroll | null;
  readonly reportNode: ReportNode | null;
  readonly downloads: DownloadServer | null;
  /** With TLS, also accept connections without it from this machine. */
  readonly plainLoopback: boolean;
}

/**
 * The gRPC server for Join, Enroll, Connect and Download. It accepts connections through our own listener, because the forced shutdown of
 * grpc-js waits for the peer and would hang on a frozen host.
 */
export class GatewayServer {
  readonly #server: Server;
  readonly #listener: Listener;
  readonly #sockets: ReadonlySet<Socket>;
  readonly #open: Set<Promise<void>>;
  readonly #certificates: ServerCertificates | null;
  readonly address: string;

  private constructor(parts: {
    readonly server: Server;
    readonly listener: Listener;
    readonly sockets: ReadonlySet<Socket>;
    readonly open: Set<Promise<void>>;
    readonly certificates: ServerCertificates | null;
    readonly address: string;
  }) {
    this.#server = parts.server;
    this.#listener = parts.listener;
    this.#sockets = parts.sockets;
    this.#open = parts.open;
    this.#certificates = parts.certificates;
    this.address = parts.address;
  }

  /**
   * @param listen `host:port`; port 0 takes a free one
   * @throws when the port is taken, or a key or certificate can't be used
   */
  static async listen(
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
    });
    const admission = new TokenBucket({
      perSecond: connectsPerSecond,
      burst: connectsPerSecond,
      now: performance.now(),
    });
    const open = new Set<Promise<void>>();
    server.addService(agentGatewayService as ServiceDefinition, {
      identify: (call: ServerUnaryCall<IdentifyRequest, IdentifyResponse>, answer: sendUnaryData<IdentifyResponse>) => {
        track(open, serveIdentify(parts, call, answer));
      },
      join: (call: ServerUnaryCall<JoinRequest, JoinResponse>, answer: sendUnaryData<JoinResponse>) => {
        track(open, serveJoin(parts, call, answer));
      },
      ...(enroll && {
        enroll: (call: ServerUnaryCall<EnrollRequest, EnrollResponse>, answer: sendUnaryData<EnrollResponse>) => {
          track(open, serveEnroll(parts, enroll, call, answer));
        },
      }),
      ...(reportNode && {
        reportNode: (
          call: ServerUnaryCall<ReportNodeRequest, ReportNodeResponse>,
          answer: sendUnaryData<ReportNodeResponse>,
        ) => {
          const served = reportNode(call.request).then(
            (result) => answer(null, create(ReportNodeResponseSchema, result)),
            (error: unknown) => answer(joinFailure(parts.log, call.getPeer(), error)),
          );
          track(open, served);
        },
      }),
      connect: (call: ServerDuplexStream<ConnectRequest, ConnectResponse>) => {
        track(open, serveConnect(parts, admission, call));
      },
      download: (call: DownloadCall) => track(open, parts.files.serve(call)),
    });
    const certificates = tls && new ServerCertificates(tls);
    const injector = server.createConnectionInjector(certificates?.credentials() ?? ServerCredentials.createInsecure());
    const plain = tls && plainLoopback ? server.createConnectionInjector(ServerCredentials.createInsecure()) : null;
    const sockets = new Set<Socket>();
    const listener = createServer({ noDelay: true }, (socket) => {
      sockets.add(socket);
      socket.once('close', () => sockets.delete(socket));
      if (downloads === null && plain === null) return injector.injectConnection(socket);
      peekOpening(socket, (opening) => {
        if (opening === 'https' && downloads) downloads.accept(socket);
        else if (opening === 'plain' && plain && LOOPBACK.test(socket.remoteAddress ?? ''))
          plain.injectConnection(socket);
        else injector.injectConnection(socket);
      });
    });
    const port = await bind(listener, listen);
    return new GatewayServer({
      server,
      listener,
      sockets,
      open,
      certificates,
      address: listen.replace(/:\d+$/, `:${port}`),
    });
  }

  /** New connections get this key and certificate. @throws when the gateway was started without TLS */
  replaceTls(tls: GatewayTls): void {
    if (!this.#certificates) throw new Error('the gateway was started without TLS');
    this.#certificates.replace(tls);
  }

  /** Waits for streams to close, and destroys the remaining sockets after the grace period. */
  async stop(): Promise<void> {
    this.#listener.close();
    await new Promise<void>((resolve) => {
      const timer = setTimeout(() => {
        for (const socket of this.#sockets) socket.destroy();
      }, SHUTDOWN_MS);
      this.#server.tryShutdown(() => {
        clearTimeout(timer);
        resolve();
      });
    });
    for (const socket of this.#sockets) socket.destroy(); // downloads, which gRPC does not know of
    await Promise.all(this.#open);
  }
}

function track(open: Set<Promise<void>>, work: Promise<void>): void {
  const tracked = work.finally(() => open.delete(tracked));
  open.add(tracked);
}

async function serveIdentify(
  { db, log }: GatewayParts,
  call: ServerUnaryCall<IdentifyRequest, IdentifyResponse>,
  answer: sendUnaryData<IdentifyResponse>,
): Promise<void> {
  try {
    answer(null, create(IdentifyResponseSchema, { standing: await standingOf(db, call.request) }));
  } catch (error) {
    answer(joinFailure(log, call.getPeer(), error));
  }
}

async function serveJoin(
  { db, log }: GatewayParts,
  call: ServerUnaryCall<JoinRequest, JoinResponse>,
  answer: sendUnaryData<JoinResponse>,
): Promise<void> {
  try {
    checkJoin(call.request);
    const joined = await joinAgent(db, call.request);
    log.info({ node_id: joined.nodeId, node: joined.nodeName, peer: call.getPeer() }, 'agent joined');
    answer(null, create(JoinResponseSchema, joined));
  } catch (error) {
    answer(joinFailure(log, call.getPeer(), error));
  }
}

async function serveEnroll(
  { log }: GatewayParts,
  enroll: Enroll,
  call: ServerUnaryCall<EnrollRequest, EnrollResponse>,
  answer: sendUnaryData<EnrollResponse>,
): Promise<void> {
  try {
    const enrolled = await enroll(call.request);
    log.info({ nodes: enrolled.nodes.map(({ nodeName }) => nodeName), peer: call.getPeer() }, 'host enrolled');
    answer(null, create(EnrollResponseSchema, enrolled));
  } catch (error) {
    answer(joinFailure(log, call.getPeer(), error));
  }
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
