import { expect, it } from 'vitest';
import { citations } from './field-case-citations.mjs';

it('reads the numbers out of titles, several in one too', () => {
  const source = `
    it('begins anew', async () => {
    it("isn't lost", async () => {
    it(\`a name is kept\`, async () => {`;
  expect(citations(source)).toEqual([
    { number: 27, title: 'begins anew' },
    { number: 45, title: "isn't lost" },
    { number: 46, title: "isn't lost" },
    { number: 66, title: 'a name is kept' },
    { number: 67, title: 'a name is kept' },
  ]);
});

it('takes a comment for no proof', () => {
  const source = `
/**
 * It doesn't 'matter'.
 */
// 'so'
const a = 1; // 'nor'
it('counts', () => {`;
  expect(citations(source).map(({ number }) => number)).toEqual([4]);
});
