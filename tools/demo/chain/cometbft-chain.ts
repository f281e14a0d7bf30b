import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { type CometbftRelease, ensureCometbft } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { createNetwork, loopbackPlaces, type Validator } from '@hoodcloud/testkit/chains/cometbft-network';
import type { BuildProgress, EnsureOptions } from '@hoodcloud/testkit/chains/go-binaries';
import type { DemoFolder } from '../stage/demo-state.ts';
import type { Narrator } from '../stage/narrator.ts';
import { type DemoChain, type DemoRelease, type DemoReleases, VALIDATORS } from './demo-chain.ts';
import { FIRST_RELEASE } from './head-start.mjs';

const EVERY_SECONDS = 15;
/** All four validators share one machine, so a short timeout for an absent proposer is enough. */
const PROPOSE_MS = 1000;

/** Real releases, built once per machine. The second is built while the fleet starts, and the third during the rollout. */
export async function cometbftReleases(narrator: Narrator, signal: AbortSignal): Promise<DemoReleases> {
  const onProgress = (progress: BuildProgress) => reportProgress(narrator, progress);
  const old = await ensure(FIRST_RELEASE, { signal, onProgress });
  const good = ensure('v0.38.21', { signal, onProgress, inBackground: true });
  // No progress output, which would interleave with the live rollout view.
  const bad = good.then(() => ensure('v1.0.1', { signal, inBackground: true }));
  bad.catch(() => undefined); // the error surfaces where the promise is awaited
  return { old, good, bad };
}

async function ensure(version: CometbftRelease, options: EnsureOptions): Promise<DemoRelease> {
  const { path, sha256 } = await ensureCometbft(version, options);
  return { version, path, sha256 };
}

function reportProgress(narrator: Narrator, { release, state, elapsedSeconds, expectedSeconds }: BuildProgress): void {
  if (state === 'building' && elapsedSeconds % EVERY_SECONDS !== 0) return;
  const words = {
    cached: 'cached',
    built: `built in ${elapsedSeconds} s`,
    building: `building with go install, ${elapsedSeconds} s so far (usually ${expectedSeconds} s)`,
  };
  narrator.say(`CometBFT ${release}: ${words[state]}`);
}

/** Four validators on the loopback address. The first run creates them and later runs reuse them. */
export async function cometbftChain(folder: DemoFolder, releases: DemoReleases, firstPort: number): Promise<DemoChain> {
  return {
    kind: 'cometbft',
    chainProfileId: 'cometbft-demo',
    binaryName: 'cometbft',
    releases,
    validators: await network(folder, releases.old.path, firstPort),
    startArguments: ({ home }) => ['start', '--home', home],
  };
}

async function network(folder: DemoFolder, binary: string, firstPort: number): Promise<readonly Validator[]> {
  const record = folder.at('network.json'); // written last, so it marks a complete network
  if (existsSync(record)) return JSON.parse(await readFile(record, 'utf8')) as Validator[];
  const places = loopbackPlaces(VALIDATORS, firstPort);
  const validators = await createNetwork({ binary, dir: folder.at('network'), places, proposeTimeoutMs: PROPOSE_MS });
  await writeFile(record, JSON.stringify(validators, null, 2));
  return validators;
}
