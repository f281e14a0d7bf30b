import { join } from 'node:path';
import { ensureCometbft } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { createNetwork, DEFAULT_PORTS } from '@hoodcloud/testkit/chains/cometbft-network';
import { programImage } from '@hoodcloud/testkit/chains/program-image';
import type { TestImage } from '@hoodcloud/testkit/docker-lab/image-push';
import type { MixedLab } from './mixed-lab.ts';
import { ON_DELETE, statefulSet } from './stateful-set.ts';

export const SET = 'solo';
export const POD = 'solo-0';

export interface ImageRelease {
  readonly version: string;
  /** By tag. */
  readonly image: string;
  readonly digest: string;
}

/** The only validator of a CometBFT chain, in a pod that has joined. It has any number of releases. */
export class LonePod {
  readonly #lab: MixedLab;
  readonly #base: TestImage;
  #releases = 0;

  private constructor(lab: MixedLab, base: TestImage) {
    this.#lab = lab;
    this.#base = base;
  }

  /** @param container further fields of the container */
  static async start(lab: MixedLab, container: object = {}): Promise<LonePod> {
    const { cluster, folder } = lab;
    const { path } = await ensureCometbft('v0.38.21');
    const pod = new LonePod(lab, await programImage('cometbft', path, '/data'));
    const places = [{ name: POD, host: '0.0.0.0', ...DEFAULT_PORTS }];
    const [{ home }] = await createNetwork({ binary: path, dir: join(folder, SET), places });
    await cluster.addVolume(POD, { name: `data-${POD}`, files: home });
    const { image, version } = await pod.release();
    const command = ['/usr/local/bin/cometbft', 'start', '--home', '/data'];
    const plan = { name: SET, image, replicas: 1, dataDir: '/data', spec: ON_DELETE };
    await cluster.apply(statefulSet({ ...plan, container: { command, ...container } }));
    await cluster.kubectl(`label statefulset ${SET} hoodcloud.io/managed=true`);
    await cluster.kubectl(`annotate statefulset ${SET} hoodcloud.io/chain=${SET}`);
    await lab.installAgent();
    await lab.untilHealthy({ [POD]: version });
    return pod;
  }

  /** Pushes the same program as a further version. A bad one has a setting that CometBFT refuses. */
  async release({ isBad = false } = {}): Promise<ImageRelease> {
    const version = `v0.38.${100 + this.#releases++}`;
    const { registry } = this.#lab.cluster;
    const Env = [`RELEASE=${version}`, ...(isBad ? ['CMT_DB_BACKEND=unheard-of'] : [])];
    const pinned = await registry.push(`cometbft:${version}`, { ...this.#base, config: { ...this.#base.config, Env } });
    return { version, image: `${registry.address}/cometbft:${version}`, digest: pinned.split('@')[1] };
  }

  /** Starts a rollout. @returns what the command printed, with the plan */
  async upgrade({ version, image }: ImageRelease, healthWait = '3s'): Promise<string> {
    const flags = ['--allow-http', '--yes', '--no-watch', '--health-wait', healthWait];
    const { code, stdout, stderr } = await this.#lab.plane.hoodctl.run(
      'upgrade',
      SET,
      version,
      '--image',
      image,
      ...flags,
    );
    if (code !== 0) throw new Error(stdout + stderr);
    return stdout + stderr;
  }

  async template(): Promise<string> {
    return (await this.#lab.cluster.api.statefulSet(SET)).spec.template.spec.containers[0].image;
  }
}
