import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import { chainPathOf, profilePath } from '@hoodcloud/domain/chain-config/chain-paths';
import type { ChainFile, FilesByPath } from '@hoodcloud/domain/chain-config/next-snapshot';
import type { DraftProof } from '@hoodcloud/domain/upcoming/draft-trust';
import { profileOf } from './parse-file.ts';
import { contentHashOf } from './source/source-reader.ts';

const proofText = (proof: DraftProof, manifestHash: string): string => `${proof} ${manifestHash}\n`;

/** The file that records what vouched for an adopted draft. Only adoption stores one; no route takes it from a caller. */
export function proofFile(
  manifest: { path: string; content: string },
  proof: DraftProof,
): { path: string; content: string } {
  return { path: `${manifest.path}.proof`, content: proofText(proof, contentHashOf(Buffer.from(manifest.content))) };
}

/** The profile that still accepts what vouched for these very bytes; null if there is none. */
export function trustingProfile(files: FilesByPath, manifest: ChainFile): ChainFile | null {
  const record = files.get(`${manifest.path}.proof`);
  const profile = files.get(profilePath(chainPathOf(manifest.path)?.chain ?? ''));
  // An API key can have a profile stored, by joining a host. A writer of the config directory could forge a record.
  if (record?.origin !== 'stored' || profile?.origin !== 'source') return null;
  const text = Buffer.from(record.content).toString();
  try {
    return profileOf(profile).profile.trust.drafts?.some((one) => proofText(one, manifest.hash) === text)
      ? profile
      : null;
  } catch (error) {
    if (error instanceof FileFormatError) return null;
    throw error;
  }
}
