import type { Readable } from 'node:stream';
import {
  credentialFor,
  type DownloadCredential,
  type DownloadCredentialConfig,
  longestMatch,
} from '@hoodcloud/contracts/network/download-credentials';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import { CommandCredentials } from './command-credentials.ts';
import type { DownloadCache } from './download-cache.ts';

/** What agent.yaml says about a component's downloads. */
export interface DownloadPolicy {
  /** Hosts from which plain http is allowed. */
  readonly allowHttpHosts: readonly string[];
  /** Keys or paths of key files. If absent, the chain's keys and threshold apply. */
  readonly signedBy?: readonly string[] | undefined;
  readonly signatureThreshold?: number | undefined;
  readonly credentials?: CredentialSources | undefined;
  /** Set if other nodes of the host are likely to download the same files. */
  readonly cache?: DownloadCache | undefined;
  /** Absent if the control plane is not to be asked. */
  readonly gateway?: GatewayFiles | undefined;
}

/** The response to a request for a file, or for the rest of one. */
export interface DownloadAnswer {
  readonly body: Readable;
  /** Ends the transfer. Must be called. */
  readonly close: () => void;
  /** The body continues at `from`. Otherwise it is the whole file. */
  readonly resumed: boolean;
  /** Size of the whole file, null when the server doesn't say. */
  readonly total: number | null;
  readonly etag: string | null;
}

/**
 * Asks the control plane for a file that a command names, from the byte `from` on.
 * @throws RuntimeError `download_refused` if it does not have the file and cannot get it; another error if it may later
 */
export type GatewayFiles = (wanted: {
  readonly url: string;
  readonly checksum?: string;
  readonly from: number;
  readonly signal: AbortSignal;
}) => Promise<DownloadAnswer>;

interface CredentialSources {
  readonly configured?: readonly DownloadCredentialConfig[] | undefined;
  /** Where the credentials that came with commands are kept. */
  readonly stateDir: string;
}

/**
 * The credential for a URL: the host's own, or else one that the control plane sent.
 * @throws RuntimeError `credential_unreadable`
 */
export async function findCredential(
  url: URL,
  sources: CredentialSources | undefined,
): Promise<DownloadCredential | null> {
  if (sources === undefined) return null;
  const own = await credentialFor(url.href, sources.configured ?? []).catch((cause: Error) => {
    throw new RuntimeError('credential_unreadable', cause.message, { cause });
  });
  if (own !== null) return own;
  const sent = await new CommandCredentials(sources.stateDir).current();
  return longestMatch(url.href, sent, ({ urlPrefix }) => urlPrefix) ?? null;
}
