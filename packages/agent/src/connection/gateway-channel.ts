import { hostname } from 'node:os';
import { checkServerIdentity } from 'node:tls';
import { create } from '@bufbuild/protobuf';
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  credentials,
  type MethodDefinition,
  type ServiceError,
  type VerifyOptions,
} from '@grpc/grpc-js';
import { readTextFile } from '@hoodcloud/contracts/common/read-input-file';
import { certifiedIp, NO_SERVER_NAME } from '@hoodcloud/contracts/network/grpc-server-name';
import { isExcluded, ProxySettingError, proxyFor } from '@hoodcloud/contracts/network/proxy-settings';
import { agentGatewayService } from '@hoodcloud/contracts/wire/agent-gateway-service';
import {
  type EnrollRequest,
  EnrollRequestSchema,
  type EnrollResponse,
  IdentifyRequestSchema,
  JoinRequestSchema,
  type JoinResponse,
  type NodeStanding,
  type ReportNodeRequest,
  ReportNodeRequestSchema,
  type ReportNodeResponse,
} from '@hoodcloud/contracts/wire/agent-v1';
import { MAX_MESSAGE_BYTES } from '@hoodcloud/contracts/wire/message-limits';
import type { ControlPlaneConfig } from '../config/agent-config.ts';
import { AgentError } from '../errors/agent-error.ts';
import { AGENT_VERSION } from './agent-version.ts';

const JOIN_TIMEOUT_MS = 20_000;
/** Hosts enroll one at a time, so a whole inventory may be ahead of this one. */
const ENROLL_TIMEOUT_MS = 120_000;

/** Opens a channel to the gateway, which connects on the first call. The caller must close it. */
export async function openChannel(controlPlane: ControlPlaneConfig, further: ChannelOptions = {}): Promise<Client> {
  const options: ChannelOptions = {
    'grpc.keepalive_time_ms': 20_000,
    'grpc.keepalive_timeout_ms': 10_000,
    'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
    'grpc.max_send_message_length': MAX_MESSAGE_BYTES,
    // The agent's own backoff decides when to reconnect after the stream ends.
    'grpc.enable_retries': 0,
    ...further,
  };
  const route = gatewayRoute(controlPlane.address, process.env);
  const security = await channelSecurity(controlPlane);
  return new Client(route.target, security.credentials, { ...options, ...security.options, ...route.options });
}

async function channelSecurity({
  address,
  tls,
}: ControlPlaneConfig): Promise<{ credentials: ChannelCredentials; options: ChannelOptions }> {
  if (tls === null) return { credentials: credentials.createInsecure(), options: {} };
  const [ca, key, cert] = await Promise.all([tls.ca_file, tls.key_file, tls.cert_file].map(readPem));
  const ip = certifiedIp(address, tls.server_name);
  const verify: VerifyOptions = ip === null ? {} : { checkServerIdentity: (_, peer) => checkServerIdentity(ip, peer) };
  const named = tls.server_name ? { 'grpc.ssl_target_name_override': tls.server_name } : {};
  return {
    credentials: credentials.createSsl(ca ?? null, key ?? null, cert ?? null, verify),
    options: ip === null ? named : NO_SERVER_NAME,
  };
}

export async function readPem(file: string | null): Promise<Buffer | undefined> {
  return file === null ? undefined : Buffer.from(await readTextFile(file));
}

/**
 * Asks whether a gateway knows this node and its credential. An open session is not disturbed.
 * @throws AgentError `join_refused` | `gateway_unreachable`
 */
export async function identify(
  controlPlane: ControlPlaneConfig,
  { nodeId, credential }: { readonly nodeId: string; readonly credential: string },
): Promise<NodeStanding> {
  const request = create(IdentifyRequestSchema, { nodeId, credential });
  return (await call(controlPlane, agentGatewayService.identify, request, JOIN_TIMEOUT_MS)).standing;
}

/**
 * Exchanges a one-time join token for the node's own credential.
 * @param nodeIds the nodes that the token may be for; empty for any
 * @throws AgentError `join_refused` | `gateway_unreachable`
 */
export function join(
  controlPlane: ControlPlaneConfig,
  joinToken: string,
  nodeIds: string[] = [],
): Promise<JoinResponse> {
  const request = create(JoinRequestSchema, { joinToken, nodeIds, ...thisHost() });
  return call(controlPlane, agentGatewayService.join, request, JOIN_TIMEOUT_MS);
}

/**
 * Registers the host's nodes with an enrollment token.
 * @throws AgentError `join_refused` | `gateway_unreachable`
 */
export function enroll(
  controlPlane: ControlPlaneConfig,
  fields: Pick<EnrollRequest, 'token' | 'retryKey' | 'labels' | 'nodes' | 'observeOnly'>,
): Promise<EnrollResponse> {
  const request = create(EnrollRequestSchema, { ...fields, ...thisHost() });
  return call(controlPlane, agentGatewayService.enroll, request, ENROLL_TIMEOUT_MS);
}

export type NodeReport = Partial<Pick<ReportNodeRequest, 'departure' | 'components' | 'validates'>>;

/**
 * Reports that a node has other components, or has left this host.
 * @throws AgentError `join_refused` | `gateway_unreachable`
 */
export function reportNode(
  controlPlane: ControlPlaneConfig,
  credential: string,
  report: NodeReport,
): Promise<ReportNodeResponse> {
  const request = create(ReportNodeRequestSchema, { ...report, credential });
  return call(controlPlane, agentGatewayService.reportNode, request, ENROLL_TIMEOUT_MS);
}

export function thisHost(): { hostname: string; agentVersion: string; platform: { os: string; arch: string } } {
  const arch = process.arch === 'x64' ? 'amd64' : process.arch; // as manifests name it
  return { hostname: hostname(), agentVersion: AGENT_VERSION, platform: { os: process.platform, arch } };
}

async function call<Request, Response>(
  controlPlane: ControlPlaneConfig,
  { path, requestSerialize, responseDeserialize }: MethodDefinition<Request, Response>,
  request: Request,
  timeoutMs: number,
): Promise<Response> {
  const client = await openChannel(controlPlane);
  try {
    return await new Promise((resolve, reject) => {
      const deadline = Date.now() + timeoutMs;
      client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, { deadline }, (error, response) => {
        if (error === null && response !== undefined) resolve(response);
        else
          reject(
            joinError(controlPlane, error, path === agentGatewayService.reportNode.path ? 'change' : 'join token'),
          );
      });
    });
  } finally {
    client.close();
  }
}

/** Shortens a gRPC error message: drops the status code and, for a failed connection, keeps only the cause. */
export function plainReason(message: string): string {
  return message
    .replace(/^\d+ [A-Z_]+: /, '')
    .replace(/^No connection established\. Last error: (?:Error: )?(.*?)\. Resolution note:.*$/s, '$1');
}

function joinError({ address }: ControlPlaneConfig, error: ServiceError | null, refused: string): AgentError {
  const details = plainReason(error?.details ?? 'empty response');
  const options = error === null ? undefined : { cause: error };
  // UNAVAILABLE and DEADLINE_EXCEEDED mean that the gateway did not respond. Any other code is its response.
  if (error?.code === 14 || error?.code === 4) {
    return new AgentError('gateway_unreachable', `the gateway ${address} can't be reached: ${details}`, options);
  }
  return new AgentError('join_refused', `the gateway ${address} refused the ${refused}: ${details}`, options);
}

/**
 * Where a channel to the gateway connects. grpc-js reads the proxy variables in lower case only, and those keep their
 * meaning; this adds `HTTPS_PROXY` and `NO_PROXY`.
 */
export function gatewayRoute(address: string, env: NodeJS.ProcessEnv): { target: string; options: ChannelOptions } {
  const unchanged = { target: address, options: {} };
  if (env.grpc_proxy || env.no_grpc_proxy || !URL.canParse(`https://${address}`)) return unchanged;
  const url = new URL(`https://${address}`);
  if (isExcluded(url, env)) return { target: address, options: { 'grpc.enable_http_proxy': 0 } };
  const proxy = env.https_proxy || env.http_proxy ? null : usableProxy(url, env);
  if (proxy === null) return unchanged;
  const options: ChannelOptions = {
    'grpc.default_authority': address,
    'grpc.http_connect_target': `dns:${address}`,
    ...(proxy.username && { 'grpc.http_connect_creds': decodeURIComponent(`${proxy.username}:${proxy.password}`) }),
  };
  return { target: `${proxy.hostname}:${proxy.port || 80}`, options };
}

/** grpc-js tunnels only through http proxies. With any other value the agent must still reach its gateway. */
function usableProxy(url: URL, env: NodeJS.ProcessEnv): URL | null {
  try {
    const proxy = proxyFor(url, env);
    return proxy?.protocol === 'http:' ? proxy : null;
  } catch (error) {
    if (error instanceof ProxySettingError) return null;
    throw error;
  }
}
