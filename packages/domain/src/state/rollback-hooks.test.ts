import { expect, test } from 'vitest';
import { rollbackHooks } from './vendor-hook.ts';

const hook = (at, name, undo, more = {}) => ({
  name,
  at,
  command: [name],
  undo: undo && [undo],
  timeoutMs: 1,
  ...more,
});
const listed = (hooks) => rollbackHooks(hooks, ['rollback_hooks']).map(({ at, command }) => `${at} ${command}`);
const [out, back] = [hook('before_stop', 'out', 'in'), hook('after_health', 'in', 'out')];

test('a rollback repeats drain hooks, undoes the others in reverse, and checks no duty', () => {
  const others = [
    hook('before_stop', 'save', 'restore'),
    hook('after_install', 'up1', 'down1'),
    hook('after_install', 'compact', null),
    hook('after_install', 'up2', 'down2'),
    hook('after_health', 'enable', 'disable'),
    hook('duty', 'free', null),
    hook('on_error', 'collect', null),
  ];
  expect(listed([out, back, ...others])).toEqual([
    'before_stop out',
    'before_stop disable',
    'before_install down2',
    'before_install down1',
    'after_install restore',
    'after_health in',
    'on_error collect',
  ]);
});

test('`drains` decides where it is given', () => {
  expect(listed([{ ...out, drains: true }])).toEqual(['before_stop out']);
  expect(listed([{ ...out, drains: false }, back])).toEqual(['before_stop out', 'after_install in']);
});

test('an older agent gets no hooks', () => {
  expect(rollbackHooks([out, back], [])).toEqual([]);
});
