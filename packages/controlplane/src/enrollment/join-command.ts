export interface JoinTarget {
  /** Matches `GATEWAY_ADDRESS`. */
  readonly address: string;
  /** Null: the host's own CAs verify the gateway. */
  readonly fingerprint: string | null;
  readonly token: string;
}

/** The gateway serves files to clients that do not offer HTTP/2. */
const CURL = 'curl -fsS --http1.1';

/**
 * The line that enrolls a host. Only the CA file is fetched unverified, and nothing runs until it matches the
 * fingerprint. `echo` is a shell builtin, so the token is in no process's arguments. Flags for `hoodcloud-agent enroll`
 * can be appended.
 */
export function joinCommand({ address, fingerprint, token }: JoinTarget): string {
  const fetch = (file: string, flags: string): string => `${CURL} ${flags}'https://${address}/${file}' -o $d/${file}`;
  const refuse = "! echo 'Refused: the server does not match the pinned fingerprint.' >&2";
  const verified =
    fingerprint === null
      ? [fetch('join.sh', '')]
      : [
          fetch('ca.pem', '-k '),
          `{ sha256sum <$d/ca.pem | grep -q ${fingerprint} || ${refuse}; }`,
          // Without --capath, curl would also trust the system's CAs.
          fetch('join.sh', '--cacert $d/ca.pem --capath $d '),
        ];
  return ['d=$(mktemp -d)', ...verified, `echo ${token} | sh $d/join.sh`].join(' && ');
}
