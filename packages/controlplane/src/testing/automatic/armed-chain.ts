import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { type CommandResult, CommandResultSchema, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import { checksumOf, insertNode, type NodeRow } from '@hoodcloud/testkit/rows';
import { automaticUpgrades } from '../../auto-upgrades/automatic-loop.ts';
import type { AutomaticSources } from '../../auto-upgrades/start-upgrade.ts';
import type { Database } from '../../db/database.ts';
import { recordResult } from '../../gateway/messages/record-result.ts';
import { finalizeRollout } from '../../rollouts/progress/finalize-rollout.ts';
import { beginRollback } from '../../rollouts/progress/rollout-activities.ts';
import { updateRolloutProgress } from '../../rollouts/progress/rollout-progress.ts';
import type { RolloutNodeRow } from '../../rollouts/store/rollout-row.ts';
import { resolveTargets } from '../../rollouts/targets/resolve-targets.ts';
import { stagingLoop } from '../../staging/staging-loop.ts';
import { refreshCalendar } from '../../upcoming/refresh-calendar.ts';
import { recordAnnouncements } from '../../upcoming/store/announcements.ts';
import { remindOfUpgrades } from '../../upcoming-outputs/upgrade-reminders.ts';
import { type ApiFixture, TEST_PROFILE } from '../http/api-fixture.ts';
import { sourcesOf } from './automatic-chain.ts';

export const FORK_HEIGHT = 100_000;
export const FORK = `fork: { plan: v2, height: ${FORK_HEIGHT} }`;

const fail = (fields: object): never => {
  throw new Error(JSON.stringify(fields, (_, value) => (value instanceof Error ? value.stack : value)));
};
const LOG = { info: () => undefined, warn: fail, error: fail };

/** A chain six days before a fork, whose agents answer staging commands. Nobody runs the attempts that are offered. */
export class ArmedChain {
  readonly id = `chain-${randomUUID().slice(0, 8)}`;
  /** By name. */
  readonly nodes = new Map<string, string>();
  /** The error code with which an agent refuses to stage a version; null if it succeeds. */
  refusal: (version: string, node: string) => string | null = () => null;
  /** The error code with which every agent refuses to unstage. */
  unstageRefusal: string | null = null;
  /** While it is false, commands stay open. */
  answers = true;
  /** What else the agents report when they have staged a version. */
  findings: (version: string) => Partial<Pick<CommandResult, 'trialOutput' | 'installedChecksum' | 'runningChecksum'>> =
    () => ({});
  /** `node version` for each command that has armed an agent. */
  readonly armings: string[] = [];
  readonly #api: ApiFixture;
  readonly #db: Database;
  readonly #sources: AutomaticSources;

  private constructor(api: ApiFixture) {
    this.#api = api;
    this.#db = api.database.db;
    this.#sources = sourcesOf(api);
  }

  /** @param profile further lines of profile.yaml */
  static async create(api: ApiFixture, nodes: Readonly<Record<string, NodeRow>>, profile = ''): Promise<ArmedChain> {
    const chain = new ArmedChain(api);
    const text = `${TEST_PROFILE.replace('testchain', chain.id)}  height_metric: height\n${profile}\n`;
    await api.writeConfig(`${chain.id}/profile.yaml`, text);
    await api.writeConfig(`${chain.id}/runtime.yaml`, 'runtime: { type: process }\n');
    for (const [name, row] of Object.entries(nodes)) await chain.addNode(name, row);
    await chain.moveTo(FORK_HEIGHT - 86_400);
    return chain;
  }

  async addNode(name: string, row: NodeRow = {}): Promise<void> {
    const agent = { agent_capabilities: [...AGENT_CAPABILITIES], last_heartbeat_at: new Date(Date.now() + 3_600_000) };
    const own = { name: `${name}.${this.id}`, chain_profile_id: this.id, platform: 'linux/amd64' };
    this.nodes.set(name, await insertNode(this.#db, { ...own, ...agent, ...row }));
  }

  /** @param block_interval_ms null for a chain whose block rate is not known */
  async moveTo(best_height: number, block_interval_ms: number | null = 6_000): Promise<void> {
    const pace = { best_height, block_interval_ms, grew_at: new Date() };
    await this.#db
      .insertInto('chain_heights')
      .values({ chain_profile_id: this.id, ...pace })
      .onConflict((conflict) => conflict.column('chain_profile_id').doUpdateSet(pace))
      .execute();
    await this.#db.updateTable('nodes').set({ height: best_height }).where('chain_profile_id', '=', this.id).execute();
  }

  /** Writes a manifest that is named after its version. @param digit of its checksum */
  async write(version: string, digit: string, lines = ''): Promise<void> {
    const upgrade = `upgrade_id: ${version}\nchain_profile_id: ${this.id}\nnode_type: validator\nbinary_name: cometbft`;
    const target = `target_version: ${version}\ntarget_url: https://example.invalid/${version}`;
    const text = `${upgrade}\n${target}\ntarget_checksum: ${checksumOf(digit)}\n${lines}\n`;
    await this.#api.writeConfig(`upgrades/${this.id}/${version}.yaml`, text);
  }

  /** The chain's governance names this file for the fork, and a policy stages forks. */
  async govern(digit: string, height = FORK_HEIGHT): Promise<void> {
    await this.#api.call('PUT', `/policies/automatic_upgrade/${this.id}`, {
      spec: { scope: { chains: [this.id] }, forks: {} },
    });
    const file = { platform: 'linux/amd64', url: `https://example.invalid/${digit}`, checksum: checksumOf(digit) };
    const plan = { plan: 'v2', height, version: 'v2.0.0', draft: { files: [{ ...file, signature: null }] } };
    const announcements = [{ ...plan, key: `plan/v2@${height}`, status: 'scheduled', currentPlan: true } as const];
    const report = { chain: this.id, source: 'governance', announcements, withdrawMissing: true, atHeight: 1 } as const;
    await this.#db.transaction().execute((tx) => recordAnnouncements(tx, report));
    await this.settle();
  }

  /** Writes a manifest and requests a rollout of it. */
  async request(
    version: string,
    digit: string,
    lines = '',
  ): Promise<{ status: number; body: Pick<RolloutDetail, 'id'> & Problem }> {
    await this.write(version, digit, lines);
    const request = { chain_profile_id: this.id, node_type: 'validator', upgrade_id: version };
    const options = lines.includes('fork') ? { offline_policy: 'wait' } : { strategy: 'rolling' };
    return this.#api.call('POST', '/rollouts', { ...request, ...options });
  }

  /** Like `request`, and starts the rollout. @returns its id */
  async start(version: string, digit: string, lines = ''): Promise<string> {
    const { status, body } = await this.request(version, digit, lines);
    if (status !== 201) fail(body);
    await this.control(body.id, 'start');
    return body.id;
  }

  async control(rolloutId: string, path: string): Promise<void> {
    const { status, body } = await this.#api.call<object>('POST', `/rollouts/${rolloutId}/${path}`, {});
    if (status >= 300) fail(body);
    await this.settle();
  }

  /** Runs workflows, loops and agents until nothing changes any more. */
  async settle(): Promise<void> {
    const { targets } = this.#sources;
    const db = this.#db;
    for (let before = '', quiet = 0; quiet < 2;) {
      await automaticUpgrades({ db, log: LOG }, this.#sources).run(new Date());
      for (const { id } of await this.#rollouts()) {
        const answer = await updateRolloutProgress(db, targets, id, []);
        if (answer.kind === 'resolve_targets') await resolveTargets(db, targets, id);
        if (answer.kind === 'finish') await finalizeRollout(db, id, answer.status, answer.reason);
        if (answer.kind === 'roll_back') await beginRollback(db, id, answer.reason);
      }
      await stagingLoop(db, targets, LOG).run(new Date());
      const answered = this.answers ? await this.#answer() : 0;
      const files = await this.#sources.files.chains.latest(this.id);
      await db.transaction().execute((tx) => refreshCalendar(tx, files, this.id));
      const after = JSON.stringify(await this.summary());
      quiet = answered === 0 && after === before ? quiet + 1 : 0;
      before = after;
    }
  }

  /** For each rollout, oldest first, a line such as `v2.0.0 running (yielded): armed unstaged`, with nodes by name. */
  async summary(): Promise<string[]> {
    const lines: string[] = [];
    for (const { id, target_version, status, yielded } of await this.#rollouts()) {
      const nodes = (await this.rows(id)).map((row) =>
        row.status === 'pending' ? (row.stage_state ?? '-') : row.status,
      );
      lines.push(`${target_version} ${status}${yielded ? ' (yielded)' : ''}: ${nodes.join(' ')}`.trim());
    }
    return lines;
  }

  rows(rolloutId: string): Promise<RolloutNodeRow[]> {
    const rows = this.#db.selectFrom('rollout_nodes as r').innerJoin('nodes as n', 'n.id', 'r.node_id');
    return rows.selectAll('r').where('r.rollout_id', '=', rolloutId).orderBy('n.name').execute();
  }

  /** The agent reports that it has swapped by itself. */
  async swap(rolloutId: string, node: string): Promise<void> {
    const nodeId = this.nodes.get(node) ?? '';
    const ids = { commandId: randomUUID(), attemptId: attemptId(rolloutId, nodeId, 1) };
    const result = create(CommandResultSchema, { ...ids, operation: Operation.UPGRADE, outcome: Outcome.COMPLETED });
    await recordResult(this.#db, nodeId, result);
  }

  /** Runs the reminders this much later. @returns `severity: summary` of the chain's open incidents */
  async incidents(laterMs = 0): Promise<string[]> {
    await this.#db
      .transaction()
      .execute((tx) => remindOfUpgrades(tx, this.#sources.targets.chains, new Date(Date.now() + laterMs)));
    const { body } = await this.#api.call<Page<IncidentView>>('GET', '/incidents?status=open');
    const own = body.items.filter(({ summary }) => summary.includes(this.id));
    return own.map(({ severity, summary }) => `${severity}: ${summary.replaceAll(`.${this.id}`, '')}`);
  }

  /** Oldest first. */
  async rolloutIds(): Promise<string[]> {
    return (await this.#rollouts()).map(({ id }) => id);
  }

  #rollouts() {
    const rollouts = this.#db.selectFrom('rollouts').selectAll().where('chain_profile_id', '=', this.id);
    return rollouts.orderBy('created_at').execute();
  }

  async #answer(): Promise<number> {
    let answered = 0;
    for (const [name, nodeId] of this.nodes) {
      const open = await this.#db
        .selectFrom('agent_commands')
        .select(['id', 'payload'])
        .where('node_id', '=', nodeId)
        .where('operation', 'in', ['STAGE', 'UNSTAGE'])
        .where('ended_at', 'is', null)
        .execute();
      for (const { id: commandId, payload } of open) {
        const { attemptId, operation, targetVersion, activation } = decodeUpgradePayload(payload);
        const errorCode = operation === Operation.STAGE ? this.refusal(targetVersion, name) : this.unstageRefusal;
        const refused = errorCode && { outcome: Outcome.REFUSED, errorCode, errorMessage: errorCode };
        if (activation && !refused) this.armings.push(`${name} ${targetVersion}`);
        const result = {
          commandId,
          attemptId,
          operation,
          outcome: Outcome.COMPLETED,
          ...this.findings(targetVersion),
          ...refused,
        };
        await recordResult(this.#db, nodeId, create(CommandResultSchema, result));
        answered += 1;
      }
    }
    return answered;
  }
}
