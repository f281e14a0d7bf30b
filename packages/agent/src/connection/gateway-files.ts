import { Readable } from 'node:stream';
import { create } from '@bufbuild/protobuf';
import { type ChannelOptions, Metadata, status } from '@grpc/grpc-js';
import { agentGatewayService } from '@hoodcloud/contracts/wire/agent-gateway-service';
import { DownloadRequestSchema, type DownloadResponse } from '@hoodcloud/contracts/wire/agent-v1';
import type { AgentConfig } from '../config/agent-config.ts';
import type { GatewayFiles } from '../runtime/artifacts/download/download-policy.ts';
import { RuntimeError } from '../runtime/contract/runtime-adapter.ts';
import { loadCredential } from '../state/agent-credential.ts';
import { openChannel, plainReason } from './gateway-channel.ts';

const OPTIONS: ChannelOptions = {
  // A connection of its own, so that commands do not queue behind a file.
  'grpc.use_local_subchannel_pool': 1,
  // HTTP/2's default of 64 KiB allows only 0.6 MB/s at a round trip of 100 ms.
  'grpc-node.flow_control_window': 4 * 1024 * 1024,
};

/** Asking again would get the same answer. */
const PERMANENT: readonly unknown[] = [status.NOT_FOUND, status.PERMISSION_DENIED, status.UNAUTHENTICATED];

/** Downloads from the gateway with the address, TLS settings and credential of the node's own stream. */
export function gatewayFiles({ control_plane, state_dir }: AgentConfig): GatewayFiles {
  return async ({ url, checksum = '', from, signal }) => {
    const metadata = new Metadata();
    metadata.set('authorization', `Bearer ${(await loadCredential(state_dir))?.credential ?? ''}`);
    const channel = await openChannel(control_plane, OPTIONS);
    const { path, requestSerialize, responseDeserialize } = agentGatewayService.download;
    const request = create(DownloadRequestSchema, { url, checksum, offset: BigInt(from) });
    const call = channel.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request, metadata);
    const cancel = (): void => call.cancel();
    const close = (): void => {
      signal.removeEventListener('abort', cancel);
      cancel();
      channel.close();
    };
    signal.addEventListener('abort', cancel);
    // The reader gets the errors that matter. Cancelling causes one more.
    call.on('error', () => undefined);
    if (signal.aborted) cancel();
    const messages: AsyncIterator<DownloadResponse> = call[Symbol.asyncIterator]();
    const next = async (): Promise<DownloadResponse | undefined> => {
      try {
        return (await messages.next()).value;
      } catch (cause) {
        close();
        throw downloadError(url, cause as Error);
      }
    };
    const first = await next();
    async function* data(): AsyncGenerator<Buffer> {
      for (let message = first; message !== undefined; message = await next()) {
        yield Buffer.from(message.data.buffer, message.data.byteOffset, message.data.length);
      }
    }
    const body = Readable.from(data(), { objectMode: false });
    const total = first === undefined || first.size === 0n ? null : Number(first.size);
    return { body, close, resumed: from > 0, total, etag: null };
  };
}

function downloadError(url: string, cause: Error): Error {
  const why = plainReason(cause.message);
  return 'code' in cause && PERMANENT.includes(cause.code)
    ? new RuntimeError('download_refused', `the control plane does not serve ${url}: ${why}`, { cause })
    : new Error(`the gateway: ${why}`);
}
