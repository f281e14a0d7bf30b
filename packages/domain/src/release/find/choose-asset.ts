import { platformInName } from '../import/platform-name.ts';
import { matchesPattern, stemOf } from './name-template.ts';

export interface AssetQuestion {
  readonly platform: string;
  readonly binary: string;
  /** The name that the preset or the operator expects; null to go by the platform in the names. */
  readonly pattern: string | null;
}

/** Signatures, checksum lists, packages and the like, which are neither a binary nor its archive. */
const BESIDE =
  /\.(asc|sig|minisig|pem|crt|json|jsonl|txt|md|sbom|spdx|bundle|sigstore|sha\d+|sha\d+sum|md5|deb|rpm|apk|dmg|msi|pkg|whl|jar)$/i;

/** The assets that could be the download for a platform. Only a single one is an answer. */
export function matchingAssets(names: readonly string[], { platform, binary, pattern }: AssetQuestion): string[] {
  if (pattern !== null) {
    // A final `*` would also match the download's signature.
    return names.filter((name) => matchesPattern(pattern, name) && !(pattern.endsWith('*') && BESIDE.test(name)));
  }
  const forPlatform = names.filter((name) => {
    const { os, arch } = platformInName(name);
    return `${os}/${arch}` === platform && !BESIDE.test(name);
  });
  const named = forPlatform.filter((name) => name.startsWith(binary) && /^[-_.]/.test(name.slice(binary.length)));
  const candidates = named.length > 0 ? named : forPlatform;
  // One build in several packings. The bare binary, which sorts first, needs no unpacking.
  return new Set(candidates.map(stemOf)).size === 1 ? candidates.sort().slice(0, 1) : candidates;
}
