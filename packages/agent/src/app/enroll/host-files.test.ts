import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseAgentConfig } from '../../config/agent-config.ts';
import { checkOwnComponent } from '../../local-cli/doctor/check-agent.ts';
import { StagedCommands } from '../../upgrade/staging/staged-commands.ts';
import { existingConfig } from './host-files.ts';
import { requireUndisturbed } from './replace-agent.ts';

const SAMPLE = readFileSync(join(import.meta.dirname, '../../../../../deploy/agent.yaml'), 'utf8');
const COMPLETED = SAMPLE.replace(/^ {2}# (- binary_name: cometbft| {2}\w+:)/gm, '  $1');
const AGENT =
  '  - { binary_name: hoodcloud-agent, install_path: /usr/bin/hoodcloud-agent, data_dir: /var/lib/hoodcloud, runtime: { type: systemd, unit: hoodcloud-agent.service } }';

async function folder(): Promise<string> {
  const made = await mkdtemp(join(tmpdir(), 'hoodcloud-host-files-'));
  onTestFinished(() => rm(made, { recursive: true }));
  return made;
}

it('does not let a rollout replace the agent of a host that completes the sample', () => {
  expect(parseAgentConfig('agent.yaml', COMPLETED).components).toMatchObject([{ binary_name: 'cometbft' }]);
});

it('warns in doctor about a host that still lists its agent', async () => {
  const check = (text: string) => checkOwnComponent({ config: parseAgentConfig('agent.yaml', text) });
  expect(await check(COMPLETED)).toEqual([]);
  expect(await check(COMPLETED.replace(/^components:$/m, `$&\n${AGENT}`))).toMatchObject([{ verdict: 'warning' }]);
});

it.each([
  ['the sample', SAMPLE, false],
  ['the sample of 0.2.0', SAMPLE.replace(/^components:$/m, `$&\n${AGENT}`), false],
  ['a completed sample', COMPLETED, true],
])("tells whether %s is the operator's", async (_, text, isOwn) => {
  const file = join(await folder(), 'agent.yaml');
  await writeFile(file, text);
  expect((await existingConfig(file)) !== null).toBe(isOwn);
});

it('replaces the agent of a node that is armed for a fork only when told to', async () => {
  const host = { ...parseAgentConfig('agent.yaml', COMPLETED), state_dir: await folder() };
  const staged = await StagedCommands.open(host.state_dir);
  const order = {
    format: 1,
    attemptId: 'a',
    binaryName: 'cometbft',
    installedChecksum: '',
    wantedRunning: true,
  } as const;
  await staged.keep({ ...order, payload: {}, stagedAtMs: 0 });
  await requireUndisturbed(host, false);
  await staged.keep({ ...order, payload: { activation: { height: '500' } }, stagedAtMs: 0 });
  await expect(requireUndisturbed(host, false)).rejects.toThrow(/armed for height 500.*--even-if-armed/);
  await requireUndisturbed(host, true);
});
