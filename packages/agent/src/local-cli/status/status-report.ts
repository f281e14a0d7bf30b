import { shouldRun, whyDown } from '@hoodcloud/domain/guards/run-intent';
import { oneLineIn } from '@hoodcloud/domain/text/printable';
import { adapterFor, type SharedByAdapters, sharedByAdapters } from '../../components/component-adapters.ts';
import type { AgentConfig, ComponentConfig } from '../../config/agent-config.ts';
import { AGENT_VERSION } from '../../connection/agent-version.ts';
import { describeError } from '../../errors/agent-error.ts';
import { signerWarning } from '../../lifecycle/signer-warning.ts';
import type { RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import { loadCredential } from '../../state/agent-credential.ts';
import { isAgentRunning } from '../../state/agent-lock.ts';
import { type Contact, readContact } from '../../state/gateway-contact.ts';
import { type AttemptRecord, openOperations, payloadOf } from '../../upgrade/record/attempt-record.ts';
import { AttemptStore } from '../../upgrade/record/attempt-store.ts';
import { serviceOf } from '../../upgrade/record/service-of.ts';
import { type StagedCommand, StagedCommands } from '../../upgrade/staging/staged-commands.ts';
import { activationOf } from '../../upgrade/staging/staging.ts';
import { type Version, versionNames } from '../rollback/rollback-preview.ts';

/** What `hoodcloud-agent status` reports, and prints with `--json`. */
export interface StatusReport {
  readonly agent_version: string;
  readonly agent_running: boolean;
  /** Null: this host has not joined. */
  readonly node: { readonly id: string; readonly name: string } | null;
  readonly control_plane: Contact & { readonly address: string };
  readonly components: readonly ComponentStatus[];
  /** Paths of attempt records that can't be read. */
  readonly unreadable_records: readonly string[];
}

export interface ComponentStatus {
  readonly binary_name: string;
  readonly service: string;
  readonly runtime: string;
  /** Null if the runtime does not respond; `error` has the reason. */
  readonly state: RuntimeStatus['state'] | null;
  /** It has exited by itself. `state` is the runtime's, and says only whether the service has a process. */
  readonly crashed: boolean;
  /** An upgrade, or another node that uses its key, prevents it from starting automatically. */
  readonly held: boolean;
  /** Why no upgrade starts it; absent if it is meant to run. */
  readonly stays_down?: string;
  /** That its validator has, or may get, two signers or none. */
  readonly warning?: string;
  readonly main_pid: number | null;
  readonly restarts: number;
  readonly running: Version;
  readonly installed: Version;
  readonly open: OpenAttempt | null;
  /** The release that the agent swaps by itself at a fork's height; null if there is none. */
  readonly armed: { readonly version: string; readonly height: number } | null;
  readonly error: string | null;
}

export interface OpenAttempt {
  readonly attempt_id: string;
  readonly operation: string;
  /** Null if no step has started. */
  readonly step: string | null;
  readonly step_state: string | null;
  readonly direction: 'forward' | 'undo';
  /** RFC 3339. */
  readonly began_at: string;
  readonly why_undone: string | null;
}

const NEVER: Contact = { connected: false, last_contact_at: null, reason: 'the agent has never tried to connect' };

/** Reads the status from the host and the agent's state files. Read-only and local. */
export async function statusReport(config: AgentConfig): Promise<StatusReport> {
  const unreadable: string[] = [];
  const records = await AttemptStore.look(config.state_dir, (path) => unreadable.push(path)).list();
  const [running, credential, contact] = await Promise.all([
    isAgentRunning(config.state_dir),
    loadCredential(config.state_dir),
    readContact(config.state_dir),
  ]);
  const shared = sharedByAdapters();
  return {
    agent_version: AGENT_VERSION,
    agent_running: running,
    node: credential && { id: credential.nodeId, name: credential.nodeName },
    control_plane: {
      address: config.control_plane.address,
      ...(contact ?? NEVER),
      ...(!running && { connected: false, reason: 'the agent is not running' }),
    },
    components: await Promise.all(config.components.map((one) => componentStatus(config, one, shared, records))),
    unreadable_records: unreadable,
  };
}

async function componentStatus(
  config: AgentConfig,
  component: ComponentConfig,
  shared: SharedByAdapters,
  all: readonly AttemptRecord[],
): Promise<ComponentStatus> {
  const records = all.filter(({ binaryName }) => binaryName === component.binary_name);
  const names = versionNames(records);
  const version = (checksum: string | null): Version => ({ checksum, version: names.get(checksum ?? '') ?? null });
  const adapter = adapterFor(config, component, shared);
  const store = AttemptStore.look(config.state_dir, () => undefined);
  const service = serviceOf({ store, now: Date.now }, { binaryName: component.binary_name, runtime: adapter });
  const { status, intent, error } = await service.peek().then(
    (found) => ({ ...found, error: null }),
    (failed: unknown) => ({ status: null, intent: null, error: describeError(failed).message }),
  );
  const { ban } = service;
  const warning = status && intent && signerWarning(service, { status, intent });
  const staysDown =
    intent &&
    whyDown(
      ban && (intent.isFenced || !shouldRun(intent))
        ? { ...intent, state: 'duplicate_key', detail: ban.holder }
        : intent,
    );
  return {
    binary_name: component.binary_name,
    service: adapter.serviceName(),
    runtime: adapter.runtimeType,
    state: status?.state ?? null,
    crashed: status?.crashed ?? false,
    held: status?.held ?? false,
    ...(staysDown && { stays_down: staysDown }),
    ...(warning && { warning }),
    main_pid: status?.mainPid ?? null,
    restarts: status?.restarts ?? 0,
    running: version(status?.runningChecksum ?? null),
    installed: version(status?.installedChecksum ?? null),
    open: openAttempt(records),
    armed: armingOf(await StagedCommands.look(config.state_dir).of(component.binary_name)),
    error,
  };
}

function armingOf(staged: StagedCommand | null): ComponentStatus['armed'] {
  const activation = staged && activationOf(staged);
  if (!staged || !activation || Date.now() >= (activation.expiresAtMs ?? Number.POSITIVE_INFINITY)) return null;
  return { version: payloadOf(staged).targetVersion, height: activation.height };
}

/** The unfinished attempt, if any. A component has at most one. */
export function openAttempt(records: readonly AttemptRecord[]): OpenAttempt | null {
  const record = records.find((one) => openOperations(one).length > 0);
  if (record === undefined) return null;
  const [operation] = openOperations(record)[0] ?? ['UPGRADE'];
  const { steps, direction, failure } = record.progress;
  const step = steps.find(({ state }) => state === 'undo_intended') ?? steps.at(-1);
  return {
    attempt_id: record.attemptId,
    operation,
    step: step?.name ?? null,
    step_state: step?.state ?? null,
    direction,
    began_at: new Date(record.createdAtMs).toISOString(),
    why_undone: failure?.message ?? null,
  };
}

/** Formats the status for the terminal. */
export function statusText(report: StatusReport): string {
  const { agent_version, agent_running, node, control_plane, components, unreadable_records } = oneLineIn(report);
  const { address, connected, last_contact_at, reason } = control_plane;
  const contact = connected ? 'connected' : `not connected: ${reason}`;
  return [
    `Node           ${node === null ? 'this host has not joined: hoodcloud-agent join' : `${node.name} (${node.id})`}`,
    `Agent          ${agent_version}, ${agent_running ? 'running' : 'not running'}`,
    `Control plane  ${address}, ${contact}; last contact ${last_contact_at ?? 'never'}`,
    ...components.flatMap((component) => ['', ...componentLines(component)]),
    ...unreadable_records.map((path) => `\n${path} can't be read: \`hoodcloud-agent doctor\` says what to do`),
  ].join('\n');
}

function componentLines(component: ComponentStatus): string[] {
  const { binary_name, service, runtime, held, main_pid, restarts, running, installed, open, error } = component;
  const { stays_down, warning, armed } = component;
  const lines = [
    `${binary_name}  ${stateText(component)}${held ? `, held down${stays_down ? '' : ' by an upgrade'}` : ''}  (${runtime}: ${service})`,
    ...(stays_down ? [`  stays down, because ${stays_down}`] : []),
    ...(warning ? [`  Warning: ${warning}`] : []),
    ...(armed
      ? [`  armed      for ${armed.version} at height ${armed.height}, until the control plane disarms it`]
      : []),
  ];
  if (error !== null) return [...lines, `  its status can't be read: ${error}`, ...openLines(component)];
  lines.push(
    `  running    ${versionLine(running)}${main_pid === null ? '' : `, pid ${main_pid}, ${restarts} restarts`}`,
  );
  lines.push(`  installed  ${installed.checksum === running.checksum ? 'the same' : versionLine(installed)}`);
  return open === null ? lines : [...lines, ...openLines(component)];
}

function stateText({ state, crashed }: ComponentStatus): string {
  if (!crashed) return state ?? 'unknown';
  return state === 'waiting_restart' ? `crashed, ${state}` : 'crashed';
}

function openLines({ open }: ComponentStatus): string[] {
  if (open === null) return [];
  const { operation, attempt_id, step, step_state, began_at, direction, why_undone } = open;
  const where = step === null ? 'not started' : `at ${step} (${step_state})`;
  const lines = [`  open       ${operation} of attempt ${attempt_id}, started ${began_at}, ${where}`];
  if (direction === 'undo') lines.push(`             rolling back: ${why_undone}`);
  return lines;
}

export function versionLine({ version, checksum }: Version): string {
  return checksum === null ? 'nothing' : [version, checksum].filter(Boolean).join('  ');
}
