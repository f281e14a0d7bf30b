import { chainProfileSchema } from '@hoodcloud/contracts/files/chain-profile';
import { parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { PRESET_NAMES, PRESETS } from '@hoodcloud/contracts/presets/presets';
import { expect, it } from 'vitest';
import { runWith } from '../testing/cli-run.ts';

const preset = (...argv: string[]) => runWith(() => null, 'preset', ...argv);

it('lists every preset with its evidence, without a control plane', async () => {
  const { code, out, requests } = await preset('list');
  expect({ code, requests }).toEqual({ code: 0, requests: [] });
  expect(out).toMatch(/^geth +go-ethereum +geth +run against geth v1\.16\.9, geth v1\.17\.10$/m);
  expect(out).toMatch(/^bitcoin-core +Bitcoin Core +bitcoind +documentation only$/m);

  const items: { name: string; evidence: string }[] = JSON.parse((await preset('list', '--output', 'json')).out);
  expect(items.map(({ name }) => name)).toEqual(PRESET_NAMES);
  const real = items.filter(({ evidence }) => evidence === 'real_client').map(({ name }) => name);
  expect(real).toEqual([
    'avalanchego',
    'cometbft',
    'cosmos-sdk',
    'geth',
    'litecoin-core',
    'lodestar',
    'lodestar-validator',
    'monero',
  ]);
});

it('shows what a host needs, the hazards, and defaults that can be pasted into a profile', async () => {
  const { out } = await preset('show', 'lighthouse');
  expect(out).toContain('endpoints.beacon: Start the beacon node with --http');
  expect(out).toContain(PRESETS.lighthouse.hazards[0]);
  expect(out).toMatch(/^Images +sigp\/lighthouse$/m);
  const [, defaults] = out.split(/^# Defaults for .*$/m);
  const profile = parseYamlFile('profile.yaml', `chain_profile_id: x${defaults}`, chainProfileSchema);
  expect(profile.health).toMatchObject(PRESETS.lighthouse.health);
});

it('names the presets when one is unknown', async () => {
  const { code, err } = await preset('show', 'gteh');
  expect(code).toBe(2);
  expect(err).toMatch(/no preset "gteh".* geth,/);
});
