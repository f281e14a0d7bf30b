import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { HeightWatcher } from '@hoodcloud/testkit/chains/height-watcher';
import { ChainFiles } from '../chain/chain-files.ts';
import { cometbftChain, cometbftReleases } from '../chain/cometbft-chain.ts';
import type { DemoChain } from '../chain/demo-chain.ts';
import { startControlPlane } from '../control-plane/start-control-plane.ts';
import { fleetIsKnown, joinFleet } from '../fleet/join-fleet.ts';
import { Operator } from '../stage/operator.ts';
import type { SetStage, Stage } from '../stage/stage.ts';
import { until } from '../stage/until.ts';
import { standInChain } from '../stand-in/stand-in-chain.ts';
import { standInReleases } from '../stand-in/stand-in-releases.ts';
import { refuseOpenRollout } from './left-over.ts';

const BLOCKS_MS = 120_000;

/** Builds the releases and starts the control plane, four validators and their agents. */
export async function setStage(stage: Stage): Promise<SetStage> {
  const { folder, ports, cast, narrator, interrupted } = stage;
  narrator.scene('Starting a control plane and four validators, each with an agent');
  const artifacts = await ArtifactServer.listen('127.0.0.1', ports.artifacts);
  cast.add('artifact server', () => artifacts.close());
  const chainFolder = folder.at('chains');
  // The control plane comes up while the releases are built.
  const [controlPlane, chain] = await Promise.all([startControlPlane(stage, chainFolder), makeChain(stage)]);
  const files = new ChainFiles(chain, chainFolder, artifacts);
  await files.writeProfile();
  const operator = new Operator(controlPlane, narrator, interrupted);
  await refuseOpenRollout(operator);
  await joinFleet(stage, chain, operator);
  await chainLives(stage, chain);
  await fleetIsKnown(stage, operator);
  // Watching starts only now, so that the chain's startup does not count as a pause.
  const heights = watchHeights(stage, chain);
  return { ...stage, controlPlane, chain, files, operator, heights };
}

async function makeChain({ folder, ports, narrator, interrupted, chainKind }: Stage): Promise<DemoChain> {
  if (chainKind === 'cometbft') {
    return cometbftChain(folder, await cometbftReleases(narrator, interrupted), ports.firstValidator);
  }
  narrator.say('Using the built-in stand-in chain. Real CometBFT needs Go on the PATH, and no --stand-in.');
  return standInChain(folder, await standInReleases(folder.at('releases')), ports.firstValidator);
}

function watchHeights({ cast }: Stage, { validators }: DemoChain): HeightWatcher {
  const heights = new HeightWatcher(validators.map(({ rpcUrl }) => rpcUrl));
  cast.add('height watcher', () => heights.close());
  return heights;
}

async function chainLives(stage: Stage, chain: DemoChain): Promise<void> {
  const { narrator, interrupted } = stage;
  const heights = watchHeights(stage, chain);
  const began = await until('a first block', BLOCKS_MS, interrupted, async () => heights.report ?? null);
  const lives = await until('three more blocks', BLOCKS_MS, interrupted, async () => {
    const now = heights.report;
    return now && now.lastHeight >= began.lastHeight + 3 ? now : null;
  });
  await heights.close();
  narrator.say(`The chain is producing blocks: the validators' RPC reports height ${lives.lastHeight}.`);
}
