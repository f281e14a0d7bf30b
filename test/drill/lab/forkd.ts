import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { copyFile, link, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { programImage } from '@hoodcloud/testkit/chains/program-image';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import type { TestImage } from '@hoodcloud/testkit/docker-lab/image-push';
import type { Bind, Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { cached } from '../../../tools/compat/release-libraries.ts';

const SOURCE = fileURLToPath(new URL('launcher.c', import.meta.url));
const PROGRAM = '/usr/lib/forkd';

/**
 * Every release is a small launcher of one program that all nodes share. Downloading, hashing and saving the whole
 * program on every host would take a large part of a run.
 */
export interface Forkd {
  /** The chain's real binary, and where hosts and containers need it. */
  readonly program: Bind;
  /** Of the launcher. */
  readonly path: string;
  readonly content: Buffer;
  readonly image: TestImage;
}

export async function loadForkd(): Promise<Forkd> {
  const program = { source: (await ensureSdkReleases(['v1'])).v1.path, target: PROGRAM };
  const flags = ['-O', '-s', '-static-pie', `-DPROGRAM="${PROGRAM}"`];
  const hash = createHash('sha256').update(readFileSync(SOURCE)).update(flags.join()).digest('hex').slice(0, 12);
  const folder = await cached(`forkd-launcher-${hash}`, async (target) => {
    execFileSync('gcc', [...flags, '-o', join(target, 'forkd'), SOURCE]);
  });
  const path = join(folder, 'forkd');
  const image = await programImage('forkd', path, FORKD_ON_HOST.home, program.source);
  return { program, path, content: readFileSync(path), image };
}

/** Puts the program into the host's copy of the layer that all releases share. A trial run would not get a volume. */
export async function pullWithProgram(host: Host, image: string, { program }: Forkd): Promise<void> {
  const layer = await host.sh(`docker pull ${image} >&2; docker inspect -f '{{.GraphDriver.Data.LowerDir}}' ${image}`);
  const path = join(host.root, layer.trim(), program.target);
  await mkdir(dirname(path), { recursive: true });
  await link(program.source, path).catch(() => copyFile(program.source, path));
}
