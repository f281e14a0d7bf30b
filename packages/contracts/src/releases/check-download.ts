import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import type { Keyring } from '../signature/keyring.ts';
import type { DownloadFinder, PublishedFacts } from './find-download.ts';
import type { PinnedImage } from './image-digest.ts';
import { downloadFile } from './release-http.ts';
import { mirrored, type ReleaseLocation } from './release-location.ts';
import type { ReleaseAccess, ReleaseProblem, ReleaseQuestion, ResolvedFile, WantedFile } from './release-question.ts';

/** The work on one platform of one question. */
export interface Run extends ReleaseAccess, ReleaseQuestion {
  readonly finder: DownloadFinder;
  /** What the platforms share, so that it is requested once. */
  readonly kept: {
    readonly checked: Map<string, ResolvedFile>;
    release?: Promise<ReleaseLocation>;
    image?: Promise<PinnedImage>;
    keys?: Promise<Keyring | undefined>;
  };
  report(problem: Omit<ReleaseProblem, 'platform'>): void;
}

/** A file of a release, before anything is verified. */
export interface FoundFile extends PublishedFacts, Pick<WantedFile, 'accepted'> {
  readonly name: string;
  readonly url: string;
  readonly location: ReleaseLocation;
  /** The project itself publishes it. Any other file may be an operator's build, which the project has not signed. */
  readonly isOwn: boolean;
  /** What is published about it could not be read. */
  readonly isUnread?: boolean;
}

const KEY_SERVER = 'https://keyserver.ubuntu.com/pks/lookup?op=get&search=0x';

/** Verifies a file against every stated checksum and its signature, and downloads it if the depth calls for that. */
export async function checkDownload(run: Run, found: FoundFile, needsContents: boolean): Promise<ResolvedFile> {
  const { name, url, stated, signatures, isUnread } = found;
  const [first] = stated;
  const other = stated.find(({ checksum }) => checksum !== first?.checksum);
  const file = { name, url, stated, checksum: first?.checksum ?? null, signature: signatures[0] };
  if (first && other) {
    const [one, two] = [`${first.source} says ${first.checksum}`, `${other.source} says ${other.checksum}`];
    const message = `The checksums of ${name} differ: ${one}, but ${two}.`;
    run.report({ code: 'checksum_disputed', message, params: { file: name, one, two } });
    return { ...file, checksum: null };
  }
  if (run.depth === 'offline' || run.depth === 'look_up') return file;
  const keys = await keysFor(run, found);
  const signature = signatures.find(({ format }) => keys?.formats.includes(format));
  const message = `No signature of ${name} was found for the keys from ${keys?.by}.`;
  if (keys && !signature && !isUnread) run.report({ code: 'signature_missing', message });
  const expected = file.checksum ?? found.accepted;
  if (run.depth !== 'download' && !signature && !(expected ? needsContents : run.hashUnverified && !isUnread))
    return file;
  const key = JSON.stringify([url, expected, signature]);
  const job = signature ? { ...file, signature } : file;
  const checked = run.kept.checked.get(key) ?? (await download(run, job, expected, signature && keys));
  run.kept.checked.set(key, checked);
  return checked;
}

async function download(run: Run, file: ResolvedFile, expected?: string, keys?: Keyring): Promise<ResolvedFile> {
  const { network, downloadLimit: limit, finder } = run;
  const { name, url, signature } = file;
  const signal = limit ? AbortSignal.any([network.signal, AbortSignal.timeout(limit.ms)]) : network.signal;
  const directory = await mkdtemp(join(tmpdir(), 'hoodcloud-release-'));
  const path = join(directory, 'download');
  try {
    const progress = run.onDownload?.(file);
    const options = { headers: finder.headersFor(url), maxBytes: limit?.bytes, progress };
    const hash = await downloadFile({ ...network, signal }, url, path, options)
      .finally(() => progress?.end())
      .catch(reportAs(run, 'download_failed', `Cannot download ${url}: `));
    if (hash === undefined) return file;
    if (hash !== (expected ?? hash)) {
      const message = `${name} has the checksum ${hash}, but ${file.stated[0]?.source ?? 'the accepted hash'} says ${expected}.`;
      run.report({ code: 'checksum_differs', message, params: { found: hash, checksum: expected ?? '' } });
      return file;
    }
    const verifying =
      signature && keys?.verify({ path, url, checksum: hash }, signature, (at) => finder.require(at), signal);
    const isSigned = await verifying?.then(() => true, reportAs(run, 'signature_unchecked'));
    if (isSigned && keys?.unpinned) {
      const message = `${name} is signed by the key that its project serves (${keys.unpinned}), but no fingerprint is pinned.`;
      run.report({ code: 'key_not_pinned', message });
    }
    const { readContents } = await run.hostChecks();
    const contents = await readContents({ path, url: name, signal }).catch(reportAs(run, 'file_malformed'));
    const checked = {
      ...file,
      hash,
      contents,
      ...(isSigned && !keys?.unpinned && { checksum: hash, signedBy: keys?.by }),
    };
    await run.onChecked?.(checked, isSigned ? keys?.unpinned : undefined);
    return checked;
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** The question's keys, or else the source's for the project's own files. Undefined if none are known or readable. */
export async function keysFor(run: Run, { isOwn }: Pick<FoundFile, 'isOwn'>): Promise<Keyring | undefined> {
  const { fingerprints = [], key_url: keyUrl } = (isOwn && run.source.signature) || {};
  const ofPreset = fingerprints.length > 0 ? { by: 'the preset', fingerprints } : keyUrl && { by: 'the preset' };
  const signers = run.signers === undefined ? ofPreset : run.signers;
  if (!signers) return undefined;
  const open = async (): Promise<Keyring> => {
    const servers = ('fingerprints' in signers && signers.fingerprints?.map((one) => `${KEY_SERVER}${one}`)) || [];
    const isServed = keyUrl !== undefined && (signers === ofPreset || servers.length > 0);
    const urls = (isServed ? [keyUrl] : servers).map((url) => mirrored(url, run.mirror));
    const fetched = new Map<string, Buffer | null>();
    for (const url of urls) fetched.set(url, await run.finder.read(url));
    return (await run.hostChecks()).openKeyring(signers, fetched);
  };
  run.kept.keys ??= open().catch(reportAs(run, 'signature_unchecked'));
  return run.kept.keys;
}

function reportAs(run: Run, usual: ReleaseProblem['code'], lead = ''): (error: unknown) => undefined {
  return (error) => {
    run.network.signal.throwIfAborted();
    const code = error instanceof Error && 'code' in error && error.code === 'signature_invalid' ? error.code : usual;
    const why = maskUrlSecrets(networkErrorText(error)).replace(/\.$/, '');
    run.report({ code, message: `${maskUrlSecrets(lead)}${why}.`, params: { why, what: why } });
  };
}
