import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AgentError, nullOn } from '../errors/agent-error.ts';
import { removeDurably, replaceFile } from '../host/atomic-file.ts';
import { readTextIfThere } from '../host/read-if-there.ts';
import { parseJson, readJsonIfIntact, writeStateJson } from '../host/record-file.ts';

const FORMER_NODE = 'former-node';

/** This host's identity for the control plane. */
export interface AgentCredential {
  readonly nodeId: string;
  readonly nodeName: string;
  /** Secret: never logged. */
  readonly credential: string;
}

function pathIn(stateDir: string): string {
  return join(stateDir, 'credential.json');
}

/** Null when this host has not joined. */
export async function loadCredential(stateDir: string): Promise<AgentCredential | null> {
  const path = pathIn(stateDir);
  const text = await readFile(path, 'utf8').catch(nullOn('ENOENT'));
  if (text === null) return null;
  const { nodeId, nodeName, credential } = parseJson<Partial<AgentCredential>>(text) ?? {};
  if (nodeId && credential) return { nodeId, nodeName: nodeName ?? '', credential };
  throw new AgentError('credential_unreadable', `${path} can't be parsed: remove it and join again with a new token`);
}

/** Writes the credential durably, readable only by the agent. The join token cannot be used a second time. */
export async function storeCredential(stateDir: string, credential: AgentCredential): Promise<void> {
  const isNew = (await readTextIfThere(pathIn(stateDir))) === null;
  await writeStateJson(pathIn(stateDir), { ...credential, needsKeyCheck: isNew || (await needsKeyCheck(stateDir)) });
}

/** False for a node that joined before 0.4.0, whose failover script may count on `start-node` without the control plane. */
export async function needsKeyCheck(stateDir: string): Promise<boolean> {
  return (await readJsonIfIntact<{ needsKeyCheck?: boolean }>(pathIn(stateDir)))?.needsKeyCheck === true;
}

/** The newest secret of the node that the agent started as. Becoming another node takes a restart. */
export async function currentSecret(stateDir: string, started: AgentCredential): Promise<string> {
  const stored = await loadCredential(stateDir);
  return (stored?.nodeId === started.nodeId ? stored : started).credential;
}

/** Keeps the node's ID, so that enrolling again does not duplicate the node. Idempotent. */
export async function forgetCredential(stateDir: string): Promise<void> {
  const known = await loadCredential(stateDir);
  if (known === null) return;
  await removeDurably(pathIn(stateDir));
  await replaceFile(join(stateDir, FORMER_NODE), known.nodeId);
}

/** The node whose credential was last forgotten; empty for none. */
export async function formerNodeId(stateDir: string): Promise<string> {
  return (await readTextIfThere(join(stateDir, FORMER_NODE))) ?? '';
}
