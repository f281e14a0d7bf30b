import type { JsonValue } from '@bufbuild/protobuf';
import type { CosmovisorFork } from '../../runtime/release/cosmovisor.ts';
import type { Component } from '../executor/action.ts';
import { type AttemptRecord, unknownAttempt } from './attempt-record.ts';
import { recordedRequest, type UpgradeRequest } from './upgrade-request.ts';

/** The steps before the stop, if they ran before the attempt began. */
export type PreparedSteps = Pick<AttemptRecord, 'progress' | 'configDrifts'>;

/** A command that passed its checks, with the component that it is for. */
export interface AttemptCommand {
  readonly commandId: string;
  readonly deadlineAtMs: number;
  readonly request: UpgradeRequest;
  readonly payload: JsonValue;
  readonly component: Component;
  /** For a manual rollback: the attempt that it rolls back. */
  readonly undoes?: string;
  /** Whether the node was meant to run before it stopped by itself for this upgrade. */
  readonly wantedRunning?: boolean;
  /** What staging found under Cosmovisor, which may have switched since. */
  readonly stagedFork?: CosmovisorFork | null;
  readonly prepared?: PreparedSteps | null;
  /** Set if the component is armed for another attempt, which this one must not endanger. */
  readonly armed?: ArmedBeside | undefined;
}

export interface ArmedBeside {
  /** Of the armed release. */
  readonly checksum: string;
  /** Aborts when its swap is due. */
  readonly due: AbortSignal;
}

/** The command that began one of a record's operations, to continue it. */
export function recordedCommand(
  record: AttemptRecord,
  operation: UpgradeRequest['operation'],
  component: Component,
): AttemptCommand {
  const commanded = record.operations[operation];
  if (commanded === undefined) throw unknownAttempt(record.attemptId);
  return { ...commanded, request: { ...recordedRequest(record), operation }, payload: record.payload, component };
}
