import { createHash, randomUUID } from 'node:crypto';
import type { UpcomingUpgradeView, UpgradeSourceView } from '@hoodcloud/contracts/http/upcoming';
import { GithubServer } from '@hoodcloud/testkit/github-server';
import { insertNode } from '@hoodcloud/testkit/rows';
import type { SourceSettings } from '../../config/config.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { ChainFiles, type ChainReaders } from '../../manifests/chain-files.ts';
import { FileReader } from '../../manifests/file-reader.ts';
import { readUpcoming, readUpgradeSources } from '../../upcoming/read-upcoming.ts';
import { refreshCalendar } from '../../upcoming/refresh-calendar.ts';
import { internetSourcesFeature } from '../../upgrade-sources/internet-sources-feature.ts';
import { ApiFixture, type ApiFixtureOptions, TEST_PROFILE } from '../http/api-fixture.ts';

type Trust = Pick<ApiFixtureOptions, 'manualRollouts' | 'manifestKeys'>;

export interface WatchingChain {
  /** The `watch` block of profile.yaml. */
  readonly watch: object;
  /** Fields of its binary, such as `releases`. */
  readonly binary?: object;
  /** The `trust` block. */
  readonly trust?: object;
  readonly platforms?: readonly string[];
}

/** The start of an ELF file for linux/amd64, followed by text that tells builds apart. */
export function binaryOf(build: string): Buffer {
  return Buffer.concat([Buffer.from('7f454c4602010100000000000000000002003e00', 'hex'), Buffer.from(build)]);
}

export function sha256Of(content: Buffer): string {
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}

/** The API and the sources' loops on a real database. One local server is GitHub, the registry and a file server. */
export class SourceLab {
  readonly api: ApiFixture;
  readonly github: GithubServer;
  readonly #settings: SourceSettings;
  readonly #files: ChainReaders;
  #loops: readonly Reconciler[] = [];
  readonly #chains = new Set<string>();
  #aheadMs = 0;

  private constructor(api: ApiFixture, github: GithubServer, settings: SourceSettings, { manifestKeys }: Trust) {
    this.api = api;
    this.github = github;
    this.#settings = settings;
    this.#files = {
      chains: new ChainFiles(api.snapshots, manifestKeys),
      manifests: new FileReader(api.snapshots, manifestKeys),
    };
    this.restart();
  }

  static async create(trust: Trust = {}): Promise<SourceLab> {
    const github = await GithubServer.listen();
    const settings = {
      githubApiUrl: github.apiUrl,
      githubToken: GithubServer.TOKEN,
      registryUrl: `${github.origin}/registry`,
      privateOrigins: [github.origin],
    };
    return new SourceLab(await ApiFixture.create({ sourceSettings: settings, ...trust }), github, settings, trust);
  }

  /** Loses everything that is not in the database. */
  restart(): void {
    const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
    const services = { db: this.api.database.db, log };
    this.#loops = internetSourcesFeature(services, this.#files, this.#settings).reconcilers ?? [];
  }

  /** A chain whose nodes, one per platform, run v1.0.0 at height 100. */
  async addChain(chain: WatchingChain): Promise<string> {
    const id = `chain-${randomUUID().slice(0, 8)}`;
    await this.writeProfile(id, chain);
    for (const platform of chain.platforms ?? ['linux/amd64']) {
      const online = { last_heartbeat_at: new Date(Date.now() + 3_600_000) };
      await insertNode(this.api.database.db, { chain_profile_id: id, platform, height: 100, ...online });
    }
    const height = { chain_profile_id: id, best_height: 100, grew_at: new Date() };
    await this.api.database.db.insertInto('chain_heights').values(height).execute();
    return id;
  }

  writeProfile(id: string, { watch, binary, trust = {} }: WatchingChain): Promise<void> {
    this.#chains.add(id);
    const entry = JSON.stringify({ name: 'cometbft', ...binary });
    const profile = TEST_PROFILE.replace('testchain', id).replace('name: cometbft', entry);
    return this.api.writeConfig(
      `${id}/profile.yaml`,
      `${profile}watch: ${JSON.stringify(watch)}\ntrust: ${JSON.stringify(trust)}\n`,
    );
  }

  /** Switches off the chains of the last test. */
  async reset(): Promise<void> {
    for (const id of this.#chains) await this.writeProfile(id, { watch: {} });
    this.#chains.clear();
    this.#aheadMs = 0;
    this.restart();
  }

  /** Runs each loop once, this much later than the last time. @returns what the server was asked */
  async poll(laterMs = 3_600_000): Promise<GithubServer['requests']> {
    this.#aheadMs += laterMs;
    this.github.requests.length = 0;
    const { db } = this.api.database;
    for (const loop of this.#loops) {
      await loop.run(new Date(Date.now() + this.#aheadMs));
      if (loop.name === 'github-source') continue;
      for (const id of this.#chains) {
        await db.transaction().execute((tx) => refreshCalendar(tx, this.#files, id));
      }
    }
    return [...this.github.requests];
  }

  async calendar(chain: string): Promise<UpcomingUpgradeView[]> {
    const upgrades = await readUpcoming(this.api.database.db, { chain, state: 'all' });
    return upgrades.sort((a, b) => a.name.localeCompare(b.name));
  }

  async status(chain: string): Promise<UpgradeSourceView | undefined> {
    return (await readUpgradeSources(this.api.database.db)).find((one) => one.chain_profile_id === chain);
  }

  async dispose(): Promise<void> {
    await Promise.all([this.api.dispose(), this.github.close()]);
  }
}
