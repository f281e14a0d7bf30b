import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ContactLog, readContact } from './gateway-contact.ts';

let stateDir: string;
beforeEach(async () => {
  stateDir = await mkdtemp(join(tmpdir(), 'hoodcloud-contact-'));
});
afterEach(() => rm(stateDir, { recursive: true }));

async function agentRuns(work: (log: ContactLog) => void = () => undefined) {
  const log = await ContactLog.open(stateDir, pino({ level: 'silent' }));
  work(log);
  await log.settled();
  return readContact(stateDir);
}

it('does not take the connection from before a power loss for its own', async () => {
  const { last_contact_at } = await agentRuns((log) => log.connected());
  expect(await agentRuns()).toEqual({ connected: false, last_contact_at, reason: 'the agent is still connecting' });
});

it('records the first connection after a power loss at once', async () => {
  await agentRuns((log) => log.connected());
  expect(await agentRuns((log) => log.connected())).toMatchObject({ connected: true, reason: '' });
});

it('keeps the reason of a refusal across a restart', async () => {
  await agentRuns((log) => log.away('the credential was revoked'));
  expect(await agentRuns()).toMatchObject({ connected: false, reason: 'the credential was revoked' });
});
