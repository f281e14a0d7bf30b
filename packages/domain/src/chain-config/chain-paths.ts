const SAFE_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;

/** Whether the name is one plain path segment. */
export function isSafeName(name: string): boolean {
  return SAFE_NAME.test(name);
}

export type ChainFileKind = 'profile' | 'runtime' | 'template' | 'manifest' | 'signature' | 'proof';

/** What a path in the config directory is. */
export interface ChainPath {
  readonly chain: string;
  readonly kind: ChainFileKind;
}

/** Manifests with unusable names are included, so that they are reported. Hidden ones belong to editors and syncs. */
const LAYOUT: readonly (readonly [ChainFileKind, RegExp])[] = [
  ['manifest', /^upgrades\/([^/]+)\/[^/.][^/]*\.yaml$/],
  ['signature', /^upgrades\/([^/]+)\/[^/.][^/]*\.yaml\.minisig$/],
  ['signature', /^([^/]+)\/profile\.yaml\.minisig$/],
  ['proof', /^upgrades\/([^/]+)\/[^/.][^/]*\.yaml\.proof$/],
  ['profile', /^([^/]+)\/profile\.yaml$/],
  ['runtime', /^([^/]+)\/runtime\.yaml$/],
  ['template', /^([^/]+)\/templates\/[A-Za-z0-9][A-Za-z0-9._-]*$/],
];

/** Null for a file that is no part of any chain, such as a README. */
export function chainPathOf(path: string): ChainPath | null {
  for (const [kind, pattern] of LAYOUT) {
    const chain = pattern.exec(path)?.[1];
    if (chain !== undefined && isSafeName(chain)) return { chain, kind };
  }
  return null;
}

export function profilePath(chain: string): string {
  return `${chain}/profile.yaml`;
}

/** Whether the file is the profile or the runtime file, which take effect together. */
export function isDefinition(path: string): boolean {
  const kind = chainPathOf(path)?.kind;
  return kind === 'profile' || kind === 'runtime';
}
