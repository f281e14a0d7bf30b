import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { encode, packed, plan, upgradeMessage } from '../testing/sdk-rpc-server.ts';
import { decodeProposal } from './decode-proposal.ts';

const RUNS = { seed: 23, numRuns: 200 };
const CANCEL = packed('/cosmos.upgrade.v1beta1.MsgCancelUpgrade', encode({ 1: 'gov' }));
const SEND = packed('/cosmos.bank.v1beta1.MsgSend', encode({ 1: 'a', 2: 'b' }));
const CONTENT = { 1: 'Old title', 2: 'Old text' };
const LEGACY = packed(
  '/cosmos.upgrade.v1beta1.SoftwareUpgradeProposal',
  encode({ ...CONTENT, 3: plan('v2', 900, 'i') }),
);
const LEGACY_CANCEL = packed('/cosmos.upgrade.v1beta1.CancelSoftwareUpgradeProposal', encode(CONTENT));
const wrapped = (content: Uint8Array) =>
  packed('/cosmos.gov.v1.MsgExecLegacyContent', encode({ 1: content, 2: 'gov' }));
const upgradeOf = (fields: Parameters<typeof encode>[0]) => decodeProposal(encode({ 1: 7, 3: 2, ...fields }))?.upgrade;

it.each([
  ['v1', { 2: upgradeMessage(plan('v2', 900, 'i')), 11: 'Title', 12: 'Text' }, 'Title', 'Text'],
  ['v1 with legacy content and no title', { 2: wrapped(LEGACY) }, 'Old title', 'Old text'],
  ['v1beta1', { 2: LEGACY }, 'Old title', 'Old text'],
])('reads the plan of a proposal of %s', (_, fields, title, summary) => {
  expect(upgradeOf({ ...fields, 9: encode({ 1: 1_800_000_000 }) })).toMatchObject({
    id: 7n,
    status: 'voting',
    title,
    summary,
    votingEndsMs: 1_800_000_000_000n,
    plan: { name: 'v2', height: 900n, info: 'i' },
  });
});

it.each([CANCEL, wrapped(LEGACY_CANCEL), LEGACY_CANCEL])('reads a cancellation, form %#', (message) => {
  const upgrade = upgradeOf({ 2: message });
  expect([upgrade?.id, upgrade?.plan]).toEqual([7n, undefined]);
});

it("takes Go's zero time and a negative height for none", () => {
  const upgrade = upgradeOf({ 2: upgradeMessage(plan('v2', -1)), 9: encode({ 1: -62_135_596_800 }) });
  expect(upgrade).toMatchObject({ votingEndsMs: 0n, plan: { height: 0n } });
});

it('lets the last of several messages decide', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('send', 'cancel', 'a', 'b')), (kinds) => {
      const messages = kinds.map((kind) => ({ send: SEND, cancel: CANCEL })[kind] ?? upgradeMessage(plan(kind, 5)));
      const upgrade = upgradeOf({ 2: messages });
      expect(upgrade ? (upgrade.plan?.name ?? 'cancel') : undefined).toBe(kinds.findLast((kind) => kind !== 'send'));
    }),
    RUNS,
  );
});

it('cuts long text between characters', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom('a', 'é', '€', '😀'), minLength: 1 }), (unit) => {
      const text = unit.repeat(100);
      const title = upgradeOf({ 2: CANCEL, 11: text })?.title ?? '';
      expect(text.startsWith(title)).toBe(true);
      expect(Buffer.byteLength(title)).toBeLessThanOrEqual(300);
      expect(Buffer.byteLength(title)).toBeGreaterThanOrEqual(Math.min(297, Buffer.byteLength(text)));
    }),
    RUNS,
  );
});

it('keeps the number of a proposal whatever its messages and texts hold', async () => {
  const types = ['MsgSoftwareUpgrade', 'SoftwareUpgradeProposal', 'CancelSoftwareUpgradeProposal'];
  await fc.assert(
    fc.property(fc.constantFrom(...types), fc.uint8Array({ maxLength: 60 }), (type, bytes) => {
      const message = packed(`/cosmos.upgrade.v1beta1.${type}`, bytes);
      expect(decodeProposal(encode({ 1: 7, 2: [message, wrapped(message)], 3: 2, 11: bytes }))?.id).toBe(7n);
      expect(() => decodeProposal(bytes)).not.toThrow();
    }),
    RUNS,
  );
});
