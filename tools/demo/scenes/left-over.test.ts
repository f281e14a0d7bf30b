import { expect, it } from 'vitest';
import type { DemoRelease } from '../chain/demo-chain.ts';
import { DemoLeftOver, releaseToRoll } from './left-over.ts';

const old: DemoRelease = { version: 'v1', path: '/old', sha256: 'aa' };
const good: DemoRelease = { version: 'v2', path: '/good', sha256: 'bb' };
const running = (...hashes: string[]) => hashes.map((sha256, index) => ({ name: `node-${index}`, pid: 1, sha256 }));

it('chooses the newer release, or the older one if the nodes already run the newer', () => {
  expect(releaseToRoll(old, good, running('aa', 'aa'))).toBe(good);
  expect(releaseToRoll(old, good, running('bb', 'bb'))).toBe(old);
});

it('says how to start over when an earlier run was interrupted between two nodes', () => {
  expect(() => releaseToRoll(old, good, running('aa', 'bb'))).toThrow(DemoLeftOver);
  expect(() => releaseToRoll(old, good, running('aa', 'cc'))).toThrow('npm run demo -- --reset');
});
