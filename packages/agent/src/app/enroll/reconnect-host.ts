import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { NodeStanding } from '@hoodcloud/contracts/wire/agent-v1';
import { type AgentConfig, type ControlPlaneConfig, parseAgentConfig } from '../../config/agent-config.ts';
import { nodesOf } from '../../config/host-nodes.ts';
import { yamlSyntax } from '../../config-edits/formats/yaml-syntax.ts';
import { identify } from '../../connection/gateway-channel.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { followLinks, replaceFile } from '../../host/atomic-file.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { type AgentCredential, forgetCredential, loadCredential } from '../../state/agent-credential.ts';
import { refuseWhileOpen } from '../membership.ts';
import type { AgentService } from './agent-service.ts';
import { authorityFile, existingConfig, requireAgreement, writeHostFile } from './host-files.ts';

/** What a join line says about its control plane. */
export interface JoinLine {
  /** Path of agent.yaml. */
  readonly config: string;
  readonly gateway: string;
  /** The CA that the line has verified. Without it, the public CAs are trusted. */
  readonly caFile?: string | undefined;
  readonly observe: boolean;
  readonly dryRun: boolean;
}

interface Member extends AgentCredential {
  readonly stateDir: string;
  /** Unspecified if the gateway did not say. */
  readonly standing: NodeStanding;
}

/**
 * Points a configured host at the address and CA of a join line, once that gateway has shown that it is the host's own
 * control plane: it knows one of the nodes, or has the CA that the host trusts. The nodes keep their identities.
 * @returns whether the connection changed, or would in a dry run
 * @throws AgentError `already_joined` for another control plane; `join_refused` when a node needs a new credential
 */
export async function reconnectHost(
  line: JoinLine,
  { service, say }: { readonly service: AgentService; readonly say: (line: string) => void },
): Promise<boolean> {
  const config = await existingConfig(line.config);
  if (config === null) return false;
  requireAgreement(config, line);
  const { address, tls } = config.control_plane;
  const authority = line.caFile === undefined ? null : await readFile(line.caFile, 'utf8');
  const trusted = await trusts(config.control_plane, authority);
  const moved = address !== line.gateway || tls === null;
  const members = await membersOf(config, line, moved || (authority !== null && !trusted));
  const those = (standing: NodeStanding): Member[] => members.filter((one) => one.standing === standing);
  if (those(NodeStanding.UNSPECIFIED).length > 0) return false;
  const unknown = those(NodeStanding.UNKNOWN);
  // Anyone can have a certificate from a public CA, so that counts only at the same address.
  if (unknown.length > 0 && unknown.length === members.length && !(trusted && (authority !== null || !moved))) {
    throw new AgentError(
      'already_joined',
      `${line.gateway} is another control plane, which does not know ${unknown.map(nameOf).join(', ')}. If the server has moved, run \`hoodcloud server restore\` there first. To start over without the history, run \`hoodcloud-agent leave\` and this line again`,
    );
  }
  for (const { stateDir } of unknown) await refuseWhileOpen(stateDir);
  const changes = moved || (!trusted && (members.length > 0 || authority !== null));
  const target = `${line.gateway}${trusted ? '' : ' with its new CA'}`;
  if (changes && !line.dryRun) {
    await writeConnection(line, config.control_plane, trusted ? undefined : authority);
    if (members.length > unknown.length) await service.restart();
  }
  if (changes) say(line.dryRun ? `Would connect to ${target}.` : `This host now connects to ${target}.`);
  for (const member of unknown) {
    say(`The control plane was restored without ${nameOf(member)}, so it has to join again.`);
    if (!line.dryRun) await forgetCredential(member.stateDir);
  }
  requireCredentials(those(NodeStanding.CREDENTIAL_REFUSED));
  return changes || unknown.length > 0;
}

const nameOf = ({ nodeName, nodeId }: Member): string => nodeName || nodeId;

/** A join line is given to many hosts, so it never grants the identity of an existing node. */
function requireCredentials(refused: readonly Member[]): void {
  if (refused.length === 0) return;
  const commands = refused.map(({ nodeId }) => `\`hoodctl node join-token ${nodeId}\``).join(' and ');
  throw new AgentError(
    'join_refused',
    `the credential of ${refused.map(nameOf).join(', ')} is no longer valid. If the node still belongs on this host, run ${commands}, and run the command that it prints here`,
  );
}

async function trusts({ tls }: ControlPlaneConfig, authority: string | null): Promise<boolean> {
  if (tls === null) return false;
  if (tls.ca_file === null || authority === null) return tls.ca_file === authority;
  const compact = (pem: string): string => pem.replace(/\s/g, '');
  return compact((await readTextIfThere(tls.ca_file)) ?? '').includes(compact(authority));
}

/** @param mustAnswer false if the line asks for no change, which a gateway of an earlier release need not confirm */
async function membersOf(config: AgentConfig, line: JoinLine, mustAnswer: boolean): Promise<Member[]> {
  const { address, tls } = config.control_plane;
  const server_name = address === line.gateway ? (tls?.server_name ?? null) : null;
  const gateway = {
    address: line.gateway,
    tls: { cert_file: null, key_file: null, ...tls, server_name, ca_file: line.caFile ?? null },
  };
  const members: Member[] = [];
  for (const { state_dir: stateDir } of nodesOf(config)) {
    const credential = await loadCredential(stateDir);
    if (credential === null) continue;
    const standing = await identify(gateway, credential).catch((error: unknown) => {
      if (mustAnswer) throw error;
      return NodeStanding.UNSPECIFIED;
    });
    members.push({ ...credential, stateDir, standing });
  }
  return members;
}

/**
 * Changes only these keys, so that comments and everything else in the file stay.
 * @param authority replaces the trusted CA; null for the public CAs, undefined to keep it
 */
async function writeConnection(
  { config: file, gateway }: JoinLine,
  { address, tls }: ControlPlaneConfig,
  authority: string | null | undefined,
): Promise<void> {
  const caFile = resolve(authorityFile(file));
  const wanted = {
    ...tls,
    ...(address !== gateway && { server_name: null }),
    ...(authority !== undefined && { ca_file: authority === null ? null : caFile }),
  };
  let text = await readFile(file, 'utf8');
  if (address !== gateway) text = yamlSyntax.set(text, ['control_plane', 'address'], gateway);
  if (tls === null || wanted.ca_file !== tls.ca_file || wanted.server_name !== tls.server_name) {
    const entries = Object.entries(wanted).flatMap(([key, value]) => (value ? [[key, value]] : []));
    text = yamlSyntax.set(text, ['control_plane', 'tls'], Object.fromEntries(entries));
  }
  parseAgentConfig(file, text); // the agent must be able to start with it
  if (authority) await writeHostFile(caFile, authority, 0o644);
  await replaceFile(await followLinks(file), text, 'all_of_replaced');
}
