import { type ChildProcess, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  createNetwork,
  DEFAULT_PORTS,
  loopbackPlaces,
  type Validator,
} from '@hoodcloud/testkit/chains/cometbft-network';
import { onTestFinished } from 'vitest';

type RunningValidator = Validator & { readonly process: ChildProcess };

/** Runs real CometBFT validators with these powers until the test ends. */
export async function startLoopbackChain(binary: string, votes: readonly number[]): Promise<RunningValidator[]> {
  const dir = await mkdtemp(join(tmpdir(), 'cometbft-chain-'));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  // On a loopback address of its own, the test shares its ports with nobody.
  const host = [127, randomInt(1, 255), randomInt(0, 255), randomInt(2, 255)].join('.');
  const places = loopbackPlaces(votes.length, DEFAULT_PORTS.p2pPort).map((place) => ({ ...place, host }));
  const validators = await createNetwork({ binary, dir: join(dir, 'network'), places });
  const running: RunningValidator[] = [];
  for (const validator of validators) {
    const { home } = validator;
    const [file, powers] = [join(home, 'config', 'genesis.json'), [...votes]];
    await writeFile(
      file,
      (await readFile(file, 'utf8')).replaceAll('"power": "100"', () => `"power": "${powers.shift()}"`),
    );
    const child = spawn(binary, ['start', '--home', home], { stdio: 'ignore' });
    const exited = once(child, 'exit');
    onTestFinished(async () => void (child.kill('SIGKILL') && (await exited)));
    running.push({ ...validator, process: child });
  }
  return running;
}
