const PRERELEASE = /[-._\d](alpha|beta|rc|pre|preview|dev|nightly|snapshot|testnet|unstable)(?![a-z])/i;

/** Whether a version's own name says that it is a pre-release. */
export function isPrerelease(version: string): boolean {
  return PRERELEASE.test(version);
}

/** A version in lower case, without the "v" prefix or the directories of a monorepo tag. */
export function bareVersion(version: string): string {
  return version
    .slice(version.lastIndexOf('/') + 1)
    .replace(/^v\.?(?=\d)/i, '')
    .toLowerCase();
}
