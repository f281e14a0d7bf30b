import { type HookPoint, isDrainHook, type VendorHook } from './vendor-hook.ts';

/** Where a rollback runs each undo, so that it finds the node and the binary as it would after a failed upgrade. */
const UNDONE_AT: readonly (readonly [ranAt: HookPoint, undoneAt: HookPoint])[] = [
  ['after_health', 'before_stop'],
  ['after_install', 'before_install'],
  ['before_stop', 'after_install'],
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
    at === 'before_install' ? { undo: hook.command, ...(acceptedExitCodes && { acceptedExitCodes }) } : { undo: null };
  return [{ ...hook, ...redo, at, command: hook.undo, repeatable: true, drains: false }];
}
