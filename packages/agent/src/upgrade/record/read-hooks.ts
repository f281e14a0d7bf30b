import { type Hook, HookPoint } from '@hoodcloud/contracts/wire/agent-v1';
import type { VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { invalidPayload } from './invalid-payload.ts';

const NAME = /^[a-z0-9][a-z0-9-]{0,39}$/;
const POINTS: Readonly<Partial<Record<HookPoint, VendorHook['at']>>> = {
  [HookPoint.BEFORE_STOP]: 'before_stop',
  [HookPoint.AFTER_INSTALL]: 'after_install',
  [HookPoint.BEFORE_INSTALL]: 'before_install',
  [HookPoint.DUTY]: 'duty',
  [HookPoint.AFTER_HEALTH]: 'after_health',
  [HookPoint.ON_ERROR]: 'on_error',
};

/**
 * Validates the hooks of a command. The control plane validates them too, but the agent does not rely on that.
 * @throws AgentError `invalid_payload` that names the field; nothing was touched then
 */
export function readHooks(hooks: readonly Hook[]): VendorHook[] {
  const names = new Set<string>();
  return hooks.map((hook, index) => {
    const { name, point, command, timeoutMs, undo, repeatable, askAgain, acceptedExitCodes, beacon } = hook;
    const field = `hooks[${index}]`;
    const at = POINTS[point];
    if (!NAME.test(name)) throw invalidPayload(`${field}.name`, `"${name.slice(0, 80)}" isn't a safe file name`);
    if (names.has(name)) throw invalidPayload(`${field}.name`, `${name} is listed twice`);
    names.add(name);
    if (at === undefined)
      throw invalidPayload(`${field}.point`, `${point} is not supported by this agent: upgrade the agent`);
    if (timeoutMs === 0) throw invalidPayload(`${field}.timeout_ms`, 'a hook must have a timeout');
    if (beacon && (at !== 'duty' || command.length > 0)) {
      throw invalidPayload(`${field}.beacon`, 'it is allowed only for a duty check without a command');
    }
    if (!beacon && !isCommand(command))
      throw invalidPayload(`${field}.command`, 'it must begin with {binary} or an absolute path');
    if (undo.length > 0 && !isCommand(undo)) {
      throw invalidPayload(`${field}.undo`, 'it must begin with {binary} or an absolute path');
    }
    if (at === 'on_error' && undo.length > 0)
      throw invalidPayload(`${field}.undo`, 'an on_error hook cannot have an undo');
    if ((at === 'duty') !== (askAgain !== undefined)) {
      throw invalidPayload(`${field}.ask_again`, 'it is required for a duty check and not allowed for other hooks');
    }
    if (acceptedExitCodes.some((code) => code > 255)) {
      throw invalidPayload(`${field}.accepted_exit_codes`, 'an exit status is at most 255');
    }
    return {
      ...(acceptedExitCodes.length > 0 && { acceptedExitCodes }),
      ...(beacon && { beacon }),
      ...(hook.drains !== undefined && { drains: hook.drains }),
      ...(hook.inRollback && { inRollback: true }),
      name,
      at,
      command,
      timeoutMs,
      undo: undo.length === 0 ? null : undo,
      repeatable,
      askAgain: askAgain
        ? {
            exitCodes: askAgain.exitCodes,
            longestWaitMs: askAgain.longestWaitMs,
            ...(askAgain.thenProceed && { thenProceed: true }),
          }
        : null,
    };
  });
}

function isCommand([program = '']: readonly string[]): boolean {
  return program === '{binary}' || program.startsWith('/');
}
