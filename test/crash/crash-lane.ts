import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ArtifactKind, LinkPolicy } from '@hoodcloud/contracts/wire/agent-v1';
import { issueJoinToken } from '@hoodcloud/controlplane/nodes/node-service';
import { AGENT_ON_HOST, installAgent } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { insertNode } from '@hoodcloud/testkit/rows';
import { until } from '@hoodcloud/testkit/until';
import { type CrashCell, type Fault, nameOf } from './crash-cells.ts';
import type { CrashGround, Releases } from './crash-ground.ts';
import { CrashHost } from './crash-host.ts';
import { FAULT_ACTIONS, LaneGateway, type Stage } from './faults.ts';
import { giveSmallDisk } from './full-disk.ts';
import { differences, type Snapshot } from './host-view.ts';
import { installWatcher, watchReport } from './host-watcher.ts';
import type { CrashLayout } from './release-layouts.ts';
import { type Adapter, agentConfig, RUNTIMES } from './runtimes.ts';
import { type Release, SERVICE } from './small-service.ts';
import type { WatchReport } from './watch-instances.ts';

/** What became of one cell. */
export interface CrashOutcome {
  /** The release that the host is wholly of. */
  readonly host: 'old' | 'new';
  /** From the command's row. */
  readonly reported: string;
  /** What runs after a power cut before the agent does anything: a release, nothing, or something that ends at once. */
  readonly atBoot: 'old' | 'new' | 'bad' | 'down' | null;
  readonly stops: number;
  readonly seconds: number;
  /** One message per violated invariant. */
  readonly violations: readonly string[];
  readonly log: string;
}

/** A command that an agent was given. */
interface Ordered {
  readonly commandId: string;
  readonly attemptId: string;
  readonly rolloutNodeId: string;
}

/** Faults that delay the agent but do not prevent the upgrade. */
const UNHARMED: readonly Fault[] = ['agent_killed', 'power_lost', 'network_cut', 'control_plane_gone'];
/** Where the enabled service must not come up by itself: something may be half changed. */
const HELD =
  /^(after:stop_node|(before|during|after):(take_checkpoint|install_artifact|write_configs|reload_daemon)|before:start_node)$/;

/** Where the new version may have been started before a write fails. */
const MAY_RUN_NEW = /^after:write_configs$|^during:write_configs$|:(reload_daemon|start_node)$/;
const FINISHED_LATER = 'failed_rollback, then rolled_back';
/** How long the agent may take to finish a rollback or clean up, once the disk is writable. */
const RECOVERY_MS = 90_000;

const SHORT_STEP_MIDDLE_MS = 30;

/** One host under one runtime, on which faults happen one after another. */
export class CrashLane {
  readonly adapter: Adapter;
  readonly #ground: CrashGround;
  readonly #crash: CrashHost;
  readonly #gateway: LaneGateway;
  readonly #nodeId: string;
  readonly #releases: Releases;
  readonly #layout: CrashLayout | undefined;
  /** Version → the whole host as it is when everything is of that release. */
  readonly #states = new Map<string, Snapshot>();
  #installed: Release;
  #stepTimes: Readonly<Record<string, number>> = {};

  private constructor(
    ground: CrashGround,
    adapter: Adapter,
    parts: {
      readonly crash: CrashHost;
      readonly gateway: LaneGateway;
      readonly nodeId: string;
      readonly releases: Releases;
      readonly layout: CrashLayout | undefined;
    },
  ) {
    this.#ground = ground;
    this.adapter = adapter;
    this.#crash = parts.crash;
    this.#gateway = parts.gateway;
    this.#nodeId = parts.nodeId;
    this.#releases = parts.releases;
    this.#layout = parts.layout;
    this.#installed = parts.releases.good[0];
  }

  /**
   * A new host with the service, a joined agent and a watcher; it has been upgraded without any fault.
   * @param smallDisk the folders to put on a disk that can be filled
   * @param layout of a release that is not one file
   */
  static async open(
    ground: CrashGround,
    adapter: Adapter,
    name: string,
    smallDisk: readonly string[],
    layout?: CrashLayout,
  ): Promise<CrashLane> {
    const { lab, fixture } = ground;
    const host = await lab.up(name);
    if (smallDisk.length > 0) await giveSmallDisk(host, smallDisk);
    const releases = layout?.releases ?? ground.releasesOf(adapter === 'docker' ? 'image' : 'file');
    await RUNTIMES[adapter].install(lab, host, releases.good[0]);
    await layout?.install(host);
    const gateway = await LaneGateway.listen(fixture, lab.controlAddress);
    const nodeId = await insertNode(fixture.db, {
      name: `${name}-${Date.now()}`,
      runningChecksum: null,
      joined_at: null,
    });
    const token = await issueJoinToken(fixture.db, { nodeId, expiresInSeconds: 600, actor: 'key:test' });
    await installWatcher(host);
    const crash = new CrashHost(host, adapter);
    await crash.prepareFaults();
    await installAgent(
      host,
      agentConfig(adapter, gateway.address, lab.controlAddress, layout?.component),
      token.join_token,
    );
    const lane = new CrashLane(ground, adapter, { crash, gateway, nodeId, releases, layout });
    await until('the service to run', async () => (await crash.instances()).length === 1);
    lane.#states.set(releases.good[0].version, await lane.#snapshot());
    await lane.#upgradeInPeace();
    // The first release was installed by hand, so it had no inventory.
    if (layout !== undefined) await lane.#upgradeInPeace();
    return lane;
  }

  async close(): Promise<void> {
    await this.#crash.host.down();
    await this.#gateway.stop();
  }

  watched(): Promise<WatchReport> {
    return watchReport(this.#crash.host);
  }

  /**
   * Upgrades, lets the fault happen at the cell's point and waits until the host has come to rest.
   * @param harm a variant of the cell's fault
   */
  async run(cell: CrashCell, harm: (stage: Stage) => Promise<void> = FAULT_ACTIONS[cell.fault]): Promise<CrashOutcome> {
    const began = performance.now();
    const since = await this.#crash.now();
    const from = this.#installed;
    const to = cell.release === 'bad' ? this.#releases.bad : this.#other();
    const stops = await this.#crash.stops();
    await RUNTIMES[this.adapter].forget(this.#crash.host, to);
    await this.#layout?.forget?.(this.#crash.host, to);
    await this.#crash.arm(cell.point, this.#middleOf(cell.point));
    const upgrade = await this.#command('UPGRADE', to);
    const harmed = cell.release === 'recalled' ? await this.#recall(upgrade, to) : upgrade;
    let atBoot: CrashOutcome['atBoot'] = null;
    const pid = await this.#pidAtPoint(harmed);
    const runsNew = (await this.#crash.instances()).some(({ executable }) => executable === to.executable);
    await harm({
      crash: this.#crash,
      gateway: this.#gateway,
      pid,
      attemptId: harmed.attemptId,
      hasEnded: async () => (await this.#row(harmed.commandId)).ended_at !== null,
      atBoot: async () => {
        await RUNTIMES[this.adapter].settleAfterBoot(this.#crash.host);
        atBoot = await this.#bootedInto(from, to);
      },
    });
    let reported = await this.#result(harmed.commandId);
    if (reported === 'failed_rollback') reported += `, then ${await this.#lateResult(harmed.commandId)}`;
    // A restarted agent may get the command again, and would repeat it once the next cell has deleted its record.
    if (cell.fault === 'agent_killed' || cell.fault === 'power_lost')
      await until('the acknowledgement', () => this.#crash.hasRecordedAck(harmed.attemptId));
    await this.#endRow(harmed.rolloutNodeId);
    const isNew = reported === 'completed' && cell.release === 'good';
    this.#installed = isNew ? to : from;
    if (isNew) await this.#confirm(to, upgrade.attemptId);
    const outcome = {
      host: isNew ? ('new' as const) : ('old' as const),
      ...{ reported, atBoot, stops: (await this.#crash.stops()) - stops },
      seconds: (performance.now() - began) / 1000,
      log: join(this.#ground.logs, `${nameOf(cell)}.log`),
    };
    const violations = [...this.#evaluate(cell, outcome, runsNew), ...(await this.#judgeHost())];
    if (violations.length > 0) await this.#keepLog(outcome.log, violations, upgrade, since);
    return { ...outcome, violations };
  }

  /** @throws Error with the attempt's record when it finished before reaching the fault point */
  async #pidAtPoint({ commandId, attemptId }: Ordered): Promise<number> {
    const seen = await until('the agent at its fault point', async () => {
      const pid = await this.#crash.agentAtPoint();
      const row = await this.#row(commandId);
      return pid !== null || row.ended_at !== null ? { pid, row } : null;
    });
    if (seen.pid !== null) return seen.pid;
    const record = await this.#crash.host.exec('cat', `${AGENT_ON_HOST.stateDir}/attempts/${attemptId}.json`);
    throw new Error(`it ended ${seen.row.outcome} before it came to the point:\n${record.stdout}`);
  }

  /** Simulates a failed health check after a completed upgrade. @returns the rollback command */
  async #recall({ commandId, attemptId, rolloutNodeId }: Ordered, to: Release): Promise<Ordered> {
    const reported = await this.#result(commandId);
    if (reported !== 'completed') throw new Error(`the upgrade that is to be recalled ended ${reported}`);
    await this.#endRow(rolloutNodeId);
    await this.#layout?.migrate?.(this.#crash.host);
    return this.#command('COMPENSATE', to, attemptId);
  }

  /** Checks that the reported outcome fits the fault. */
  #evaluate(
    { fault, release, point }: CrashCell,
    outcome: Omit<CrashOutcome, 'violations'>,
    runsNew: boolean,
  ): string[] {
    const { reported, stops, atBoot } = outcome;
    // A full disk stays full until the result is in, so only a read-only one may delay the rollback.
    const undone = fault === 'read_only' ? ['rolled_back', FINISHED_LATER] : ['rolled_back'];
    const goesOn = UNHARMED.includes(fault);
    const goodEndings = goesOn ? ['completed'] : ['completed', ...undone];
    const endings = release === 'good' ? goodEndings : undone;
    const found = endings.includes(reported) ? [] : [`it was reported as ${reported}`];
    const wanted = release === 'recalled' ? 2 : 1;
    // A disk fault may make the agent roll back a new version that already runs.
    const most =
      release === 'good' && reported !== 'completed' && (runsNew || MAY_RUN_NEW.test(point)) ? wanted + 1 : wanted;
    // The power may fail before the service is asked to stop, and the hold then keeps it from starting.
    const least = fault === 'power_lost' && atBoot === 'down' && mayLieInStop(release, point) ? wanted - 1 : wanted;
    if (goesOn ? stops < least || stops > wanted : stops > most)
      found.push(`the service was asked to stop ${stops} times`);
    if (fault === 'power_lost' && HELD.test(point) && atBoot !== 'down') {
      found.push(`half changed, it came up at boot as ${atBoot}`);
    }
    return found;
  }

  /** Checks that the host is entirely on the expected release, once the agent has cleaned up. */
  async #judgeHost(): Promise<string[]> {
    const { version, executable } = this.#installed;
    const found: string[] = [];
    const instances = await this.#crash.instances();
    if (instances.length !== 1) found.push(`${instances.length} instances run`);
    for (const instance of instances) {
      if (instance.executable !== executable) found.push(`${instance.executable} runs, which is not of ${version}`);
      if (RUNTIMES[this.adapter].reportsVersion && instance.version !== version) {
        found.push(`it was started with the definition of ${instance.version}, not of ${version}`);
      }
    }
    found.push(...(await this.watched()).doubles.map((double) => `two instances ran at once: ${double}`));
    const leftovers = await withPatience(() => this.#crash.leftovers());
    found.push(...leftovers.map((path) => `${path} was left over`));
    return [...found, ...differences(this.#states.get(version) ?? {}, await this.#snapshot())];
  }

  async #snapshot(): Promise<Snapshot> {
    const lines = Object.entries(await this.#crash.snapshot());
    return Object.fromEntries(lines.filter(([path]) => !this.#layout?.ignores?.(path, this.#installed)));
  }

  async #bootedInto(from: Release, to: Release): Promise<CrashOutcome['atBoot']> {
    const [instance, ...more] = await this.#crash.instances();
    const { bad } = this.#releases;
    if (instance === undefined) {
      const isBad = to === bad && (await this.#crash.isHeld()) === false;
      return isBad ? 'bad' : 'down'; // a release that exits at once is down between polls
    }
    if (more.length > 0) throw new Error('two instances run after the boot');
    if (instance.executable === bad.executable) return 'bad';
    return instance.executable === from.executable ? 'old' : 'new';
  }

  /** Half of what the step, or its counterpart, took without any fault; 0 for a point that is no middle. */
  #middleOf(point: string): number {
    const [kind = '', step = ''] = point.split(':');
    if (!kind.startsWith('during')) return 0;
    // only the first upgrade exports the image and gives it a trial run; later ones, and these undos, take moments
    if (step === 'backup_state' || step === 'verify_artifact') {
      if (kind === 'during-undo') return 1;
      if (this.adapter === 'docker') return SHORT_STEP_MIDDLE_MS;
    }
    // discarding a download is so much faster than fetching it that the attempt would be over by then
    if (kind === 'during-undo' && step === 'acquire_artifact') return 1;
    const opposite: Readonly<Record<string, string>> = { start_node: 'stop_node', stop_node: 'start_node' };
    const measured = kind === 'during-undo' ? (opposite[step] ?? step) : step;
    return Math.max(1, Math.floor((this.#stepTimes[measured] ?? 0) / 2));
  }

  async #upgradeInPeace(): Promise<void> {
    const to = this.#other();
    const upgrade = await this.#command('UPGRADE', to);
    const reported = await this.#result(upgrade.commandId);
    if (reported !== 'completed') throw new Error(`an upgrade without any fault ended ${reported}`);
    this.#stepTimes = await this.#crash.stepTimes(upgrade.attemptId);
    await this.#endRow(upgrade.rolloutNodeId);
    await this.#confirm(to, upgrade.attemptId);
    this.#installed = to;
    this.#states.set(to.version, await this.#snapshot());
  }

  /** As after a passed health validation: a container that only an undo needs goes. */
  async #confirm(to: Release, attemptId: string): Promise<void> {
    const { commandId, rolloutNodeId } = await this.#command('CONFIRM', to, attemptId);
    const reported = await this.#result(commandId);
    if (reported !== 'completed') throw new Error(`the confirmation ended ${reported}`);
    await this.#endRow(rolloutNodeId);
  }

  #other(): Release {
    const { good } = this.#releases;
    return good.find((release) => release !== this.#installed) ?? good[1];
  }

  async #command(operation: 'UPGRADE' | 'COMPENSATE' | 'CONFIRM', to: Release, attemptId?: string): Promise<Ordered> {
    const kind = to.kind === 'image' ? ArtifactKind.IMAGE : ArtifactKind.FILE;
    return this.#ground.fixture.command(this.#nodeId, {
      operation,
      ...(attemptId === undefined ? {} : { attemptId }),
      payload: {
        upgradeId: to.version,
        binaryName: SERVICE.name,
        targetVersion: to.version,
        artifact: { kind, url: to.url, checksum: to.checksum, ...to.artifact },
        ...(this.#layout?.replacesLink && { linkPolicy: LinkPolicy.REPLACE, releaseName: to.version }),
        ...(this.#layout?.checkpoint && { checkpoint: { mode: this.#layout.checkpoint } }),
        configFiles: RUNTIMES[this.adapter].configsOf(to.version),
        budgets: { stableMs: 200 },
      },
    });
  }

  #row(commandId: string) {
    return this.#ground.fixture.commandRow(commandId);
  }

  /** The outcome in the command's row, once it has ended. */
  async #result(commandId: string): Promise<string> {
    const row = await until('the end of the command', async () => {
      const found = await this.#row(commandId);
      return found.ended_at === null ? null : found;
    });
    const isContradicted = row.late_result !== null && row.outcome !== 'failed_rollback';
    return `${row.outcome}${isContradicted ? ', told a second time otherwise' : ''}`;
  }

  /** What the agent reports by itself after a failed rollback. */
  async #lateResult(commandId: string): Promise<string> {
    const late = async () => (await this.#row(commandId)).late_result as { outcome: string } | null;
    const result = await until('a second result', late, RECOVERY_MS).catch(() => null);
    return result?.outcome.replace('OUTCOME_', '').toLowerCase() ?? 'nothing';
  }

  async #keepLog(
    file: string,
    violations: readonly string[],
    { commandId, attemptId }: { commandId: string; attemptId: string },
    since: string,
  ): Promise<void> {
    const { payload, ...row } = await this.#row(commandId);
    const record = await this.#crash.host.exec('cat', `${AGENT_ON_HOST.stateDir}/attempts/${attemptId}.json`);
    const parts = [
      `## broken\n${violations.join('\n')}`,
      `## the host's journal\n${await this.#crash.logSince(since)}`,
      `## the attempt's record\n${record.stdout}`,
      `## the command's row (payload: ${payload.length} bytes)\n${JSON.stringify(row, null, 2)}`,
    ];
    await mkdir(join(file, '..'), { recursive: true });
    await writeFile(file, `${parts.join('\n\n')}\n`);
  }

  /** The next attempt on the node may begin. */
  async #endRow(rolloutNodeId: string): Promise<void> {
    const { db } = this.#ground.fixture;
    await db.updateTable('rollout_nodes').set({ status: 'succeeded' }).where('id', '=', rolloutNodeId).execute();
  }
}

/**
 * Whether the point may fall within the step that stops the service. The middle of a step is estimated from a run
 * without faults, so the middle of a short preceding step may come after the stop has started.
 */
function mayLieInStop(release: CrashCell['release'], point: string): boolean {
  if (release === 'recalled') return point === 'during-undo:start_node';
  return ['during:verify_artifact', 'during:prepare_checkpoint', 'during:stop_node'].includes(point);
}

/** The agent cleans up last, and after a disk fault only once the disk is writable. */
async function withPatience(look: () => Promise<string[]>): Promise<string[]> {
  const isClean = async () => (await look()).length === 0;
  return until('the agent to clean up', isClean, RECOVERY_MS).then(() => [], look);
}
