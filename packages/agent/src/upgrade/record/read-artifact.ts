import { RECOGNITIONS } from '@hoodcloud/contracts/presets/recognitions';
import {
  type Artifact,
  ArtifactKind,
  type ArtifactSignature,
  DriftPolicy,
  type DryStart,
  LinkPolicy,
  type ReleaseFile,
  ReleaseLayout,
  SignatureFormat,
  type UpgradePayload,
} from '@hoodcloud/contracts/wire/agent-v1';
import { MAX_RELEASE_FILES } from '@hoodcloud/domain/release/target-artifact';
import type { WantedArtifact, WantedFile } from '../../runtime/contract/runtime-adapter.ts';
import { invalidPayload } from './invalid-payload.ts';
import { readDefinitionChange } from './read-config-edits.ts';

const RELEASE_NAME = /^[A-Za-z0-9][A-Za-z0-9._+-]{0,99}$/;
const CHECKSUM = /^sha256:[0-9a-f]{64}$/;
const MAX_DRY_START_ARGS = 16;
const DEFAULT_DRY_START_MS = 10_000;

type Signature = NonNullable<WantedArtifact['signature']>;

const SIGNATURE_FORMATS: Readonly<Partial<Record<SignatureFormat, Signature['format']>>> = {
  [SignatureFormat.MINISIGN]: 'minisign',
  [SignatureFormat.COSIGN_BUNDLE]: 'cosign_bundle',
  [SignatureFormat.OPENPGP]: 'openpgp',
};

const LAYOUTS: Readonly<Partial<Record<ReleaseLayout, NonNullable<WantedArtifact['layout']>>>> = {
  [ReleaseLayout.FILE]: 'file',
  [ReleaseLayout.DIRECTORY]: 'directory',
  [ReleaseLayout.PACKAGE]: 'package',
};

/**
 * The release that a command asks for. The control plane validates it too, but the agent does not rely on that.
 * @throws AgentError `invalid_payload` that names the field
 */
export function readArtifact(payload: UpgradePayload): WantedArtifact {
  const { artifact, binaryName, signaturePolicy: policy, dryStart } = payload;
  if (artifact === undefined) throw invalidPayload('artifact', 'it is missing');
  if (artifact.kind === ArtifactKind.UNSPECIFIED) throw invalidPayload('artifact.kind', 'it must be FILE or IMAGE');
  const isImage = artifact.kind === ArtifactKind.IMAGE;
  if (payload.containerArgs && !isImage) throw invalidPayload('container_args', 'only an image has a container');
  const { url, checksum, member, signature, installedChecksum } = artifact;
  return {
    name: binaryName,
    url,
    checksum: readChecksum('artifact.checksum', checksum),
    member: readMember('artifact.member', member),
    ...(installedChecksum !== '' && {
      installedChecksum: readChecksum('artifact.installed_checksum', installedChecksum),
    }),
    ...(signature && { signature: readSignature('artifact.signature', signature) }),
    ...(policy?.required && { signedBy: policy.publicKeys }),
    ...(policy?.required && policy.threshold > 1 && { signatureThreshold: policy.threshold }),
    ...(dryStart && { dryStart: readDryStart(dryStart) }),
    ...readVersionArgs(payload),
    ...(payload.driftPolicy === DriftPolicy.OVERWRITE && { overwritesEdits: true }),
    ...(isImage && { definition: readDefinitionChange(payload) }),
    ...readLayout(artifact),
    ...readFiles(artifact),
    ...readRelease(payload),
  };
}

function readChecksum(field: string, checksum: string): string {
  if (CHECKSUM.test(checksum)) return checksum;
  throw invalidPayload(field, `"${checksum.slice(0, 80)}" isn't sha256: and 64 lower-case hex digits`);
}

function readMember(field: string, member: string): string | null {
  if (member === '') return null;
  if (!/[\\\0]/.test(member) && member.split('/').every(isName)) return member;
  throw invalidPayload(field, `"${member.slice(0, 80)}" is not a valid path inside an archive`);
}

function isName(part: string): boolean {
  return !['', '.', '..'].includes(part);
}

function readSignature(field: string, { format, url, checksumsUrl }: ArtifactSignature): Signature {
  const name = SIGNATURE_FORMATS[format];
  if (name === undefined) throw invalidPayload(`${field}.format`, `${format} is not supported by this agent`);
  return { format: name, url, ...(checksumsUrl !== '' && { checksumsUrl }) };
}

function readLayout({ layout }: Artifact): Pick<WantedArtifact, 'layout'> {
  if (layout === ReleaseLayout.UNSPECIFIED) return {};
  const name = LAYOUTS[layout];
  if (name === undefined) throw invalidPayload('artifact.layout', `${layout} is not supported by this agent`);
  return { layout: name };
}

function readFiles({ files, member }: Artifact): Pick<WantedArtifact, 'files'> {
  if (files.length === 0) return {};
  if (files.length > MAX_RELEASE_FILES) {
    throw invalidPayload('artifact.files', `${files.length} files exceed the limit of ${MAX_RELEASE_FILES}`);
  }
  return { files: files.map((file, index) => readFile(`artifact.files[${index}]`, file, member !== '')) };
}

/** Whether the host allows the path is checked later, by the adapter. */
function readFile(field: string, file: ReleaseFile, hasArchive: boolean): WantedFile {
  const { path, url, checksum, member, signature } = file;
  if (/[\\\0]/.test(path) || !isName(path.split('/').at(-1) ?? '')) {
    throw invalidPayload(`${field}.path`, `"${path.slice(0, 80)}" is not the path of a file`);
  }
  if (url === '' && (member === '' || !hasArchive)) {
    throw invalidPayload(`${field}.url`, "it is empty, and the file is not a member of the binary's archive");
  }
  return {
    path,
    url,
    checksum: url === '' ? '' : readChecksum(`${field}.checksum`, checksum),
    member: readMember(`${field}.member`, member),
    ...(signature && { signature: readSignature(`${field}.signature`, signature) }),
  };
}

/** A client with a `go_module` prints a constant that lags behind its tags, and would contradict a good release. */
function readVersionArgs({ preset }: UpgradePayload): Pick<WantedArtifact, 'versionArgs'> {
  const { args, go_module } = RECOGNITIONS.find((one) => one.preset === preset)?.version ?? {};
  return args && !go_module ? { versionArgs: args } : {};
}

function readDryStart({ args, timeoutMs }: DryStart): NonNullable<WantedArtifact['dryStart']> {
  if (args.length > MAX_DRY_START_ARGS) {
    throw invalidPayload('dry_start.args', `${args.length} arguments exceed the limit of ${MAX_DRY_START_ARGS}`);
  }
  return { args, timeoutMs: timeoutMs || DEFAULT_DRY_START_MS };
}

/** Where a replaced link is to lead to; nothing when links are followed. */
function readRelease({
  linkPolicy,
  releaseName,
  targetVersion,
}: UpgradePayload): Pick<WantedArtifact, 'release' | 'versionName'> {
  if (linkPolicy === LinkPolicy.UNSPECIFIED) return { versionName: safeName(targetVersion) };
  if (linkPolicy !== LinkPolicy.REPLACE) return {};
  // A rollback must not fail because its version is not a valid directory name.
  if (releaseName === '') return { release: { name: safeName(targetVersion), anyWithContent: true } };
  if (RELEASE_NAME.test(releaseName)) return { release: { name: releaseName, anyWithContent: false } };
  const shown = releaseName.slice(0, 80);
  throw invalidPayload('release_name', `"${shown}" isn't a safe directory name: give the manifest a release`);
}

function safeName(version: string): string {
  return `v${version.replace(/^v/, '').replaceAll(/[^A-Za-z0-9._+-]/g, '-')}`.slice(0, 100);
}
