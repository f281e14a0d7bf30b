import type { AgentConfig, ComponentConfig } from '../../config/agent-config.ts';
import type { RuntimeAdapter, RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import type { AttemptRecord } from '../../upgrade/record/attempt-record.ts';

/** The result of one check; `todo` is the suggested fix. */
export interface Finding {
  readonly check: string;
  /** `trouble`: an upgrade would fail, or an operator must act now. `warning`: it may become a problem. */
  readonly verdict: 'ok' | 'warning' | 'trouble';
  readonly found: string;
  readonly todo: string | null;
  /** On a host with several nodes, the one that it concerns. */
  readonly local_node?: string;
}

/** The state of the host, read once for all checks. */
export interface Patient {
  readonly config: AgentConfig;
  /** Newest first, of all components. */
  readonly records: readonly AttemptRecord[];
  readonly unreadableRecords: readonly string[];
  readonly components: readonly ExaminedComponent[];
}

export interface ExaminedComponent {
  readonly config: ComponentConfig;
  readonly adapter: RuntimeAdapter;
  /** Null if the runtime does not respond; `statusError` has the reason. */
  readonly status: RuntimeStatus | null;
  readonly statusError: string | null;
}

/** One check. An error that it throws also becomes a finding. */
export type Check = (patient: Patient) => Promise<readonly Finding[]>;

export function ok(check: string, found: string): Finding {
  return { check, verdict: 'ok', found, todo: null };
}

export function warning(check: string, found: string, todo: string): Finding {
  return { check, verdict: 'warning', found, todo };
}

export function trouble(check: string, found: string, todo: string): Finding {
  return { check, verdict: 'trouble', found, todo };
}
