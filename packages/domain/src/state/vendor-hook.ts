/** The points in an upgrade at which a hook can run. `before_install` is where a rollback undoes a migration. */
export const HOOK_POINTS = [
  'before_stop',
  'after_install',
  'duty',
  'after_health',
  'on_error',
  'before_install',
] as const;
export type HookPoint = (typeof HOOK_POINTS)[number];

/** A hook: a command that runs once between the upgrade's own steps, such as `geth db compact`. */
export interface VendorHook {
  /** Unique in an upgrade; safe as the name of a file and of a unit. */
  readonly name: string;
  readonly at: HookPoint;
  /**
   * The binary and its arguments, never a shell line. The binary is `{binary}` or an absolute path that the host
   * allows. Empty with `beacon`.
   */
  readonly command: readonly string[];
  /** After this many milliseconds it is terminated and has failed. */
  readonly timeoutMs: number;
  /** The command that undoes it; null if there is none, which an operator has acknowledged. */
  readonly undo: readonly string[] | null;
  /** It may run again if an agent crash leaves its outcome unknown. */
  readonly repeatable: boolean;
  /** Only for a duty check (`at: duty`); null or omitted for any other hook. */
  readonly askAgain?: AskAgain | null;
  /** Only for a duty check, which then asks a beacon node instead of running a command. */
  readonly beacon?: BeaconDuty;
  /** Exit statuses of `command` that count as success besides 0. At `before_install` they are those of `undo`. */
  readonly acceptedExitCodes?: number[];
  /** Whether it takes the node out of a load balancer or puts it back. If absent, `isDrainHook` infers it. */
  readonly drains?: boolean;
  /** It is one of `rollbackHooks`. */
  readonly inRollback?: boolean;
}

/** When to repeat a duty check that answered "not yet". */
export interface AskAgain {
  /** Exit statuses that mean "try again later", such as 75 (`EX_TEMPFAIL`). Any other non-zero status is a failure. */
  readonly exitCodes: readonly number[];
  /** After this many milliseconds the check fails, and the node is unchanged. */
  readonly longestWaitMs: number;
  /** After the longest wait the node is stopped instead. */
  readonly thenProceed?: boolean;
}

/** Which duties of the host's Ethereum validators keep the node running. */
export interface BeaconDuty {
  /** The beacon node's endpoint in agent.yaml. */
  readonly endpoint: string;
  /** The node is not stopped if a duty starts within this many milliseconds. */
  readonly marginMs: number;
  /** Sync committees count too, not only proposals. */
  readonly syncCommittee: boolean;
}

export type HookStepName = `${HookPoint}:${string}`;

/** The hook's step name, as used in records, events and messages. */
export function hookStepName({ at, name }: Pick<VendorHook, 'at' | 'name'>): HookStepName {
  return `${at}:${name}`;
}

/** The longest step name: a hook point, a colon, a hook name of up to 40 characters, and room to spare. */
export const MAX_STEP_NAME = 80;

/** Whether confirming the upgrade runs hooks, in which case the upgrade is done only when they finish. */
export function confirmationRunsSteps(hooks: readonly Pick<VendorHook, 'at'>[]): boolean {
  return hooks.some(({ at }) => at === 'after_health');
}

/** The hook point in a step's name; null for the upgrade's own steps. */
export function hookPointOf(stepName: string): HookPoint | null {
  return HOOK_POINTS.find((point) => stepName.startsWith(`${point}:`)) ?? null;
}

/**
 * Whether the hook changes the node's traffic and not the node. Unless it says so itself, it must be half of a pair
 * around the restart. The undo of any other `before_stop` hook may restore data, and so needs the node stopped.
 * @param hooks all hooks of the upgrade
 */
export function isDrainHook(hook: VendorHook, hooks: readonly VendorHook[]): boolean {
  return hook.drains ?? hooks.some((other) => other.drains !== false && (isPair(hook, other) || isPair(other, hook)));
}

/** A pair ends the same way whether the upgrade passes or is undone, which no change to the node's data does. */
function isPair(out: VendorHook, back: VendorHook): boolean {
  return (
    out.at === 'before_stop' && back.at === 'after_health' && JSON.stringify(out.undo) === JSON.stringify(back.command)
  );
}

/** Where a rollback runs each undo, so that it finds the node and the binary as it would after a failed upgrade. */
const UNDONE_AT: readonly (readonly [ranAt: HookPoint, undoneAt: HookPoint])[] = [
  ['after_health', 'before_stop'],
  ['after_install', 'before_install'],
  ['before_stop', 'after_install'],
  ['before_install', 'after_install'], // the rollback of a rollback migrates again
];

/**
 * The hooks of a requested rollback, in order. Those that drain run as in the upgrade, and the others are undone in
 * reverse. It has no duty checks, since the release may be what keeps the node from its duties.
 * @param hooks those of the upgrade
 * @param capabilities of the node's agent. An older one runs no hooks: it would answer a failed one by upgrading again
 */
export function rollbackHooks(hooks: readonly VendorHook[], capabilities: readonly string[]): VendorHook[] {
  if (!capabilities.includes('rollback_hooks')) return [];
  const draining = hooks.filter((hook) => isDrainHook(hook, hooks)).map((hook) => ({ ...hook, drains: true }));
  const others = hooks.filter((hook) => !isDrainHook(hook, hooks)).toReversed();
  return [
    ...draining.filter(({ at }) => at === 'before_stop'),
    ...UNDONE_AT.flatMap(([ranAt, at]) => others.flatMap((hook) => (hook.at === ranAt ? undoOf(hook, at) : []))),
    ...draining.filter(({ at }) => at === 'after_health'),
    ...hooks.filter(({ at }) => at === 'on_error'),
  ].map((hook) => ({ ...hook, inRollback: true }));
}

/** If the old version then fails to start, the new one comes back and needs its migration again. */
function undoOf({ acceptedExitCodes, ...hook }: VendorHook, at: HookPoint): VendorHook[] {
  if (hook.undo === null) return [];
  const redo =
    at === 'before_install' || hook.at === 'before_install'
      ? { undo: hook.command, ...(acceptedExitCodes && { acceptedExitCodes }) }
      : { undo: null };
  return [{ ...hook, ...redo, at, command: hook.undo, repeatable: true, drains: false }];
}
