import { randomUUID } from 'node:crypto';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { UpgradeAnnouncement, UpgradeSource } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { automaticUpgrades } from '../../auto-upgrades/automatic-loop.ts';
import type { AutomaticSources } from '../../auto-upgrades/start-upgrade.ts';
import { GoTemplateRenderer } from '../../config-rendering/go-template-renderer.ts';
import { renderForNodes } from '../../config-rendering/render-configs.ts';
import type { Logger, Reconciler } from '../../feature/feature.ts';
import { ChainFiles } from '../../manifests/chain-files.ts';
import { FileReader } from '../../manifests/file-reader.ts';
import { finalizeRollout } from '../../rollouts/progress/finalize-rollout.ts';
import { updateRolloutProgress } from '../../rollouts/progress/rollout-progress.ts';
import { resolveTargets } from '../../rollouts/targets/resolve-targets.ts';
import { sendStageCommands } from '../../staging/send-stage-commands.ts';
import { readUpcoming } from '../../upcoming/read-upcoming.ts';
import { refreshCalendar } from '../../upcoming/refresh-calendar.ts';
import { recordAnnouncements } from '../../upcoming/store/announcements.ts';
import { type ApiFixture, type ApiFixtureOptions, TEST_PROFILE } from '../http/api-fixture.ts';

interface ChainOptions {
  /** Further lines of profile.yaml and runtime.yaml. */
  readonly profile?: string;
  readonly runtime?: string;
  /** The spec of its policy, without the scope. */
  readonly policy?: object;
  /** The reconciler's settings. */
  readonly settings?: Pick<ApiFixtureOptions, 'manualRollouts' | 'manifestKeys'>;
}

const HEIGHT = 100;

/** A chain of its own with two validators on v1.0.0, whose loops and workflow steps a test runs one by one. */
export class AutomaticChain {
  readonly id = `chain-${randomUUID().slice(0, 8)}`;
  readonly #api: ApiFixture;
  readonly #log: Logger;
  readonly #sources: AutomaticSources;
  readonly #loop: Reconciler;
  readonly #nodeIds: string[] = [];

  private constructor(api: ApiFixture, settings: ChainOptions['settings']) {
    const keep = (fields: object): void => void api.logged.push(fields);
    this.#api = api;
    this.#log = { info: () => undefined, warn: keep, error: keep };
    this.#sources = sourcesOf(api, settings);
    this.#loop = this.newLoop();
  }

  static async create(
    api: ApiFixture,
    { profile = '', runtime = '', policy, settings }: ChainOptions = {},
  ): Promise<AutomaticChain> {
    const chain = new AutomaticChain(api, settings);
    await chain.writeProfile(profile);
    await api.writeConfig(`${chain.id}/runtime.yaml`, `runtime: { type: process }\n${runtime}\n`);
    const row = { chain_profile_id: chain.id, platform: 'linux/amd64', height: HEIGHT };
    const online = { last_heartbeat_at: new Date(Date.now() + 3_600_000) };
    for (const _ of [1, 2]) chain.#nodeIds.push(await insertNode(api.database.db, { ...row, ...online }));
    if (policy) await chain.putPolicy(policy);
    return chain;
  }

  writeProfile(lines: string): Promise<void> {
    return this.#api.writeConfig(`${this.id}/profile.yaml`, `${TEST_PROFILE.replace('testchain', this.id)}${lines}\n`);
  }

  /** Writes the manifest `own`, of v2.0.0 for validators. */
  async writeManifest(lines: string): Promise<void> {
    const upgrade = `upgrade_id: own\nchain_profile_id: ${this.id}\nnode_type: validator\nbinary_name: cometbft`;
    const target = `target_version: v2.0.0\ntarget_url: https://example.invalid/own\ntarget_checksum: ${checksumOf('e')}`;
    await this.#api.writeConfig(`upgrades/${this.id}/own.yaml`, `${upgrade}\n${target}\n${lines}\n`);
    await this.#refresh();
  }

  async putPolicy(spec: object): Promise<void> {
    await this.#must('PUT', `/policies/automatic_upgrade/${this.id}`, {
      spec: { scope: { chains: [this.id] }, ...spec },
    });
  }

  /** Makes this all that the source announces. */
  async announce(source: UpgradeSource, ...announcements: UpgradeAnnouncement[]): Promise<void> {
    const report = { chain: this.id, source, announcements, withdrawMissing: true, atHeight: HEIGHT };
    await this.#api.database.db.transaction().execute((tx) => recordAnnouncements(tx, report));
    await this.#refresh();
  }

  /** @returns the node's id */
  async moveOneNodeTo(height: number): Promise<string> {
    const [id = ''] = this.#nodeIds;
    await this.#api.database.db.updateTable('nodes').set({ height }).where('id', '=', id).execute();
    return id;
  }

  /** The loop of a reconciler that has just started. */
  newLoop(): Reconciler {
    return automaticUpgrades({ db: this.#api.database.db, log: this.#log }, this.#sources);
  }

  /** Runs the loop once, this much later, and then what the workflow and the other loops would do about it. */
  async run(laterMs = 0): Promise<void> {
    await this.#loop.run(new Date(Date.now() + laterMs));
    await this.#settle();
  }

  /** Sends a person's control to the newest rollout. */
  async control(kind: 'start' | 'resume' | 'cancel'): Promise<void> {
    await this.#must('POST', `/rollouts/${(await this.#rolloutIds()).at(-1)}/${kind}`, {});
    await this.#settle();
  }

  /** Oldest first. */
  async rollouts(): Promise<RolloutDetail[]> {
    return Promise.all((await this.#rolloutIds()).map((id) => this.#must<RolloutDetail>('GET', `/rollouts/${id}`)));
  }

  async statuses(): Promise<string[]> {
    return (await this.#rolloutRows()).map(({ status }) => status);
  }

  /** Sends the staging commands that are due. @returns what the agents of the newest rollout were last asked for */
  async stageGoals(): Promise<(string | null)[]> {
    const id = (await this.#rolloutIds()).at(-1) ?? '';
    const { db } = this.#api.database;
    await sendStageCommands(db, this.#sources.targets, this.#log, new Date());
    const rows = await db.selectFrom('rollout_nodes').select('stage_goal').where('rollout_id', '=', id).execute();
    return rows.map(({ stage_goal }) => stage_goal);
  }

  async reason(name: string): Promise<string | undefined> {
    return (await this.#note(name))?.reason.code;
  }

  async sentence(name: string): Promise<string | undefined> {
    return (await this.#note(name))?.reason.sentence;
  }

  async #note(name: string): Promise<UpcomingUpgradeView['automatic']> {
    const upgrades = await readUpcoming(this.#api.database.db, { chain: this.id, state: 'all' });
    const upgrade = upgrades.find((one) => one.name === name);
    if (upgrade === undefined) throw new Error(`${name} is not in the calendar`);
    return upgrade.automatic;
  }

  async #settle(): Promise<void> {
    const { db } = this.#api.database;
    const { targets } = this.#sources;
    for (const id of await this.#rolloutIds()) {
      const answer = await updateRolloutProgress(db, targets, id, []);
      if (answer.kind === 'resolve_targets') await resolveTargets(db, targets, id);
      if (answer.kind === 'finish') await finalizeRollout(db, id, answer.status, answer.reason);
    }
    await this.#refresh();
  }

  async #refresh(): Promise<void> {
    const files = await this.#sources.files.chains.latest(this.id);
    await this.#api.database.db.transaction().execute((tx) => refreshCalendar(tx, files, this.id));
  }

  #rolloutRows(): Promise<{ id: string; status: string }[]> {
    const query = this.#api.database.db.selectFrom('rollouts').select(['id', 'status']);
    return query.where('chain_profile_id', '=', this.id).orderBy('created_at').execute();
  }

  async #rolloutIds(): Promise<string[]> {
    return (await this.#rolloutRows()).map(({ id }) => id);
  }

  async #must<Body>(method: 'GET' | 'POST' | 'PUT', path: string, request?: object): Promise<Body> {
    const { status, body } = await this.#api.call<Body>(method, path, request);
    if (status >= 300) throw new Error(`${method} ${path}: ${JSON.stringify(body)}`);
    return body;
  }
}

/** What the loops and workflow steps read, from the fixture's files. */
export function sourcesOf(
  { snapshots }: ApiFixture,
  { manualRollouts = 'allow', manifestKeys }: ChainOptions['settings'] = {},
): AutomaticSources {
  const chains = new ChainFiles(snapshots, manifestKeys);
  const renderer = new GoTemplateRenderer();
  return {
    files: { chains, manifests: new FileReader(snapshots, manifestKeys), manualRollouts },
    targets: { chains, renderConfigs: renderForNodes(renderer) },
    plans: { renderer, probeArtifact: () => Promise.reject(new Error('only a plan probes artifacts')) },
  };
}
