/**
 * - `signing_state`: what a validator has signed. An older copy lets it sign twice.
 * - `key`: an identity that cannot be made again.
 * - `credential`: what belongs with keys, such as a password or a certificate. A manifest may write one as a config.
 */
export type KeyFileKind = 'signing_state' | 'key' | 'credential';

/** Names of files and directories. An open end also covers journals and copies, such as `-wal` and `.bak`. */
const NAMES: Readonly<Record<KeyFileKind, readonly RegExp[]>> = {
  signing_state: [
    /priv_validator_state\.json|_share_sign_state\.json/, // CometBFT, Horcrux
    /-consensus\.json$/, // tmkms
    /^slash(ing)?[-_]?protection/, // Lighthouse, Nimbus, Teku
    /^validator[.-]db$/, // Prysm, Lodestar
    /^(tower|vote_history)-.+\.bin/, // Agave
    /^secure[-_](data|storage)\.json/, // Aptos
    /(^|[-_])sign(er|ing)?[-_]state|^last[-_]signed/,
  ],
  key: [
    /^(priv_validator|node|validator)_key\.json|^priv_validator\.json$/, // CometBFT, NEAR
    /_shard\.json$|^(ecies|rsa)_keys\.json$/, // Horcrux
    /^(keystores?|validator_keys|secrets)$|^key(ring|store)-|^UTC--/,
    /^keystore.*\.json$|[-_.]keystore\.json$/,
    /^(nodekey|key|discovery-secret|network-keys|peer-id\.json|secret_ed25519|node\.key\.plain)$/, // peer identities
    /keypair.*\.json$/, // Agave
    /^(private-keys|validator(-full-node)?-identity)\.yaml$/, // Aptos
    /^wallet\.dat$|^(node|staker|signer)\.key$/,
  ],
  credential: [
    /^jwt([-_.]?secret)?(\.(hex|txt))?$/,
    /^(staker\.crt|identity\.json|validator_definitions\.yml|api-token\.txt|auth-token)$/,
    /(^|[-_.])(mnemonic|password|secret)(\.txt)?$/,
  ],
};
const KINDS = ['signing_state', 'key', 'credential'] as const;
/** Releases use these names too, for certificate bundles and proving keys. */
const GENERIC: Readonly<Partial<Record<KeyFileKind, RegExp>>> = {
  key: /\.(key|pem|p12|keystore)$/,
  credential: /(^|\/)(keys|wallets?)(\/|$)/,
};

/**
 * What a path holds, by the well-known name of the file or of a directory above it; null for any other path.
 * Give it relative to the node's directory, so that the names above that do not count.
 */
export function keyFileKind(path: string): KeyFileKind | null {
  return KINDS.find((kind) => GENERIC[kind]?.test(path) || hasName(path, kind)) ?? null;
}

/** Whether a client is known to use this very name, as opposed to a generic one such as `ca.pem`. */
export function isClientKeyName(path: string): boolean {
  return KINDS.some((kind) => hasName(path, kind));
}

function hasName(path: string, kind: KeyFileKind): boolean {
  return path.split('/').some((name) => NAMES[kind].some((pattern) => pattern.test(name)));
}

/** Whether the live file must stay through every upgrade, rollback and restore. */
export function isKeyOrSigningState(path: string): boolean {
  return keyFileKind(path) !== null;
}
