import { create } from '@bufbuild/protobuf';
import type { VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { type Hook, HookPoint, HookSchema } from './agent-v1.ts';

const HOOK_POINTS: Readonly<Record<VendorHook['at'], HookPoint>> = {
  before_stop: HookPoint.BEFORE_STOP,
  before_install: HookPoint.BEFORE_INSTALL,
  after_install: HookPoint.AFTER_INSTALL,
  duty: HookPoint.DUTY,
  after_health: HookPoint.AFTER_HEALTH,
  on_error: HookPoint.ON_ERROR,
};

export function wireHooks(hooks: readonly VendorHook[]): Hook[] {
  return hooks.map(({ at, command, undo, askAgain, ...hook }) =>
    create(HookSchema, {
      ...hook,
      point: HOOK_POINTS[at],
      command: [...command],
      undo: [...(undo ?? [])],
      ...(askAgain && { askAgain: { ...askAgain, exitCodes: [...askAgain.exitCodes] } }),
    }),
  );
}
