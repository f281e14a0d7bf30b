import type { CommandProgress } from '@hoodcloud/contracts/wire/agent-v1';
import { canTransition } from '@hoodcloud/domain/state/transition';
import { UPGRADE_PHASE_TRANSITIONS, type UpgradePhase } from '@hoodcloud/domain/state/upgrade-phase';
import { MAX_STEP_NAME } from '@hoodcloud/domain/state/vendor-hook';
import { type OpenCommand, type PendingProgress, writeProgress } from '../../commands/progress-rows.ts';
import { batched } from '../../db/batched.ts';
import type { Database, Db } from '../../db/database.ts';
import { storableText } from '../../db/storable-json.ts';
import { appendEvents, type NewEvent, nodeSubject } from '../../events/append-event.ts';
import type { Logger } from '../../feature/feature.ts';
import { lockPhases, writePhases } from '../../rollouts/store/node-phases.ts';

/** Operators watch progress live, so it is written immediately and later reports are batched for only this long. */
const REST_MS = 10;

/** The phases that an agent may report. The control plane sets validation and the final phases. */
const AGENT_PHASES: readonly UpgradePhase[] = ['PREPARING', 'STOPPED', 'MUTATING', 'STARTING', 'ROLLBACKING'];

/**
 * Whether `to` is reachable from `from`. Phases may be skipped, because a report can be lost with its stream, but an
 * attempt never moves backwards.
 */
export function isLaterPhase(from: UpgradePhase, to: UpgradePhase): boolean {
  if (canTransition(UPGRADE_PHASE_TRANSITIONS, from, to)) return true;
  return UPGRADE_PHASE_TRANSITIONS[from].some((next) => isLaterPhase(next, to));
}

/** Buffers progress reports and writes the latest of each command in one statement. */
export class ProgressBuffer {
  readonly #db: Database;
  readonly #log: Logger;
  readonly #beforeWrite: () => Promise<void>;
  readonly #writeInTurn = batched<void>(() => this.#write(), { restMs: REST_MS });
  #pending = new Map<string, PendingProgress>();
  #writing = new Map<string, PendingProgress>();

  /** @param beforeWrite holds back the writes for as long as more urgent work takes */
  constructor(db: Database, log: Logger, beforeWrite: () => Promise<void> = async () => undefined) {
    this.#beforeWrite = beforeWrite;
    this.#db = db;
    this.#log = log;
  }

  add(nodeId: string, progress: CommandProgress): void {
    if (this.#pending.size === 0) void this.#writeInTurn();
    const pending = this.#pending.get(progress.commandId) ?? { nodeId, latest: progress, phases: [] };
    pending.latest = progress;
    const phase = AGENT_PHASES.find((one) => one === progress.phase);
    if (phase && pending.phases.at(-1)?.phase !== phase) {
      pending.phases.push({ phase, actionName: progress.actionName });
    }
    this.#pending.set(progress.commandId, pending);
  }

  /** Whether any progress of the command is not stored yet. */
  has(commandId: string): boolean {
    return this.#pending.has(commandId) || this.#writing.has(commandId);
  }

  /** Writes the buffer after any write in progress, so that a later phase cannot overtake an earlier one. */
  async flush(): Promise<void> {
    if (this.#pending.size + this.#writing.size > 0) await this.#writeInTurn();
  }

  /** Progress is informational. It is dropped if the database is unavailable, and the next report replaces it. */
  async #write(): Promise<void> {
    if (this.#pending.size === 0) return;
    await this.#beforeWrite();
    const batch = this.#pending;
    this.#writing = batch;
    this.#pending = new Map();
    try {
      await this.#db.transaction().execute(async (tx) => {
        const written = await writeProgress(tx, batch);
        const reported = written.filter(({ id }) => (batch.get(id)?.phases.length ?? 0) > 0);
        if (reported.length > 0) await this.#enterPhases(tx, reported, batch);
      });
    } catch (error) {
      this.#log.warn({ err: error, commands: batch.size }, 'progress could not be stored');
    } finally {
      this.#writing = new Map();
    }
  }

  /** Stores the phase changes and their events with a constant number of statements. */
  async #enterPhases(
    tx: Db,
    commands: readonly OpenCommand[],
    batch: ReadonlyMap<string, PendingProgress>,
  ): Promise<void> {
    const before = await lockPhases(tx, commands);
    const steps = commands.flatMap((command) => {
      const phase = before.get(command.rolloutNodeId);
      if (phase === undefined) return [];
      const taken = this.#stepsOf(command, phase, batch.get(command.id)?.phases ?? []);
      before.set(command.rolloutNodeId, taken.at(-1)?.to ?? phase); // a node may have two commands in one batch
      return taken;
    });
    if (steps.length === 0) return;
    await writePhases(tx, new Map(steps.map(({ command, to }) => [command.rolloutNodeId, to])));
    await appendEvents(tx, steps.map(phaseEvent));
  }

  /** The valid transitions among the reported phases, in order. */
  #stepsOf(command: OpenCommand, before: UpgradePhase | null, phases: PendingProgress['phases']): PhaseStep[] {
    let from = before;
    const steps: PhaseStep[] = [];
    for (const { phase: to, actionName } of phases) {
      if (from === to) continue;
      if (from !== null && !isLaterPhase(from, to)) {
        this.#log.warn({ command_id: command.id, from, to }, 'ignored an invalid phase transition');
        continue;
      }
      steps.push({ command, from, to, actionName });
      from = to;
    }
    return steps;
  }
}

interface PhaseStep {
  readonly command: OpenCommand;
  readonly from: UpgradePhase | null;
  readonly to: UpgradePhase;
  readonly actionName: string;
}

function phaseEvent({ command, from, to, actionName }: PhaseStep): NewEvent<'node_upgrade_phase_changed'> {
  return {
    kind: 'node_upgrade_phase_changed',
    ...nodeSubject(command.nodeId, command.rolloutId),
    actor: 'system:gateway',
    data: { from, to, phase: to, command_id: command.id, action_name: storableText(actionName, MAX_STEP_NAME) },
  };
}
