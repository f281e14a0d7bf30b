import { readFile } from 'node:fs/promises';
import type { Host } from '../host-lab/lab-host.ts';

/** Where each node listens for the signer. */
export const SIGNER_PORT = 26659;

const HOME = '/var/lib/tmkms';
const BINARY = '/usr/local/bin/tmkms';

interface SignerSettings {
  readonly chainId: string;
  /** The text of a `priv_validator_key.json`. */
  readonly key: string;
  /** Their IP addresses. */
  readonly nodes: readonly string[];
}

/** Starts tmkms with one key and one signing state for all the nodes. */
export async function runTmkms(host: Host, binary: string, { chainId, key, nodes }: SignerSettings): Promise<void> {
  const connections = nodes.map(
    (ip) => `[[validator]]
chain_id = "${chainId}"
addr = "tcp://${ip}:${SIGNER_PORT}"
secret_key = "${HOME}/identity.key"
protocol_version = "v0.38"
`,
  );
  const config = `[[chain]]
id = "${chainId}"
key_format = { type = "hex" }
state_file = "${HOME}/state.json"
sign_extensions = true

[[providers.softsign]]
chain_ids = ["${chainId}"]
key_type = "consensus"
path = "${HOME}/consensus.key"

${connections.join('\n')}`;
  await host.writeFile(BINARY, await readFile(binary), 0o755);
  await host.writeFile(`${HOME}/tmkms.toml`, config);
  await host.writeFile(`${HOME}/key.json`, key, 0o600);
  await host.must(BINARY, 'softsign', 'import', `${HOME}/key.json`, `${HOME}/consensus.key`);
  await host.must(BINARY, 'softsign', 'keygen', `${HOME}/identity.key`);
  await host.must('systemd-run', '--unit', 'tmkms', BINARY, 'start', '-c', `${HOME}/tmkms.toml`);
}

/** The last height that it has signed. */
export async function tmkmsHeight(host: Host): Promise<number> {
  return Number(JSON.parse(await host.readFile(`${HOME}/state.json`)).height);
}
