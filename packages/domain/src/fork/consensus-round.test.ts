import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { consensusRoundOf, hasQuorum, votedShare } from './consensus-round.ts';

const ADDRESS = '0A1B2C3D4E5F60718293A4B5C6D7E8F901234567';
const OWN =
  'Vote{0:0A1B2C3D4E5F 101/00/SIGNED_MSG_TYPE_PREVOTE(Prevote) 000000000000 9F8E7D6C5B4A @ 2026-01-01T00:00:00Z}';
const OTHER =
  'Vote{1:FFEEDDCCBBAA 101/00/SIGNED_MSG_TYPE_PREVOTE(Prevote) 0A1B2C3D4E5F 9F8E7D6C5B4A @ 2026-01-01T00:00:00Z}';

const status = (voting_power = '10') => ({ validator_info: { address: ADDRESS, voting_power } });
const round = (tally: string, ...prevotes: string[]) => ({
  prevotes,
  prevotes_bit_array: `BA{4:xx__} ${tally} = 0.50`,
});
const precommitted = (tally: string) => ({
  ...round('40/40', OWN),
  precommits_bit_array: `BA{4:xx__} ${tally} = 0.50`,
});
const state = (position: string, ...height_vote_set: object[]) => ({
  round_state: { 'height/round/step': position, height_vote_set },
});

it("reads the current round's prevotes and finds the node's own", () => {
  const seen = consensusRoundOf(state('101/0/4', round('20/40', OWN, OTHER), round('0/40')), status());
  expect(seen).toEqual({ height: 101, round: 0, votedPower: 20n, totalPower: 40n, ownVote: true });
});

it('tells a validator that has not voted from a node that has no vote', () => {
  const withoutOwn = state('101/0/4', round('10/40', 'nil-Vote', OTHER));
  expect(consensusRoundOf(withoutOwn, status())?.ownVote).toBe(false);
  expect(consensusRoundOf(withoutOwn, status('0'))?.ownVote).toBeNull();
  expect(consensusRoundOf(withoutOwn, null)?.ownVote).toBeNull();
});

it('uses the round before one that has just begun, and knows nothing during block sync', () => {
  expect(consensusRoundOf(state('101/1/3', precommitted('30/40'), round('0/40')), status())?.votedPower).toBe(30n);
  expect(consensusRoundOf(state('101/0/1', round('0/40')), status())).toBeNull();
});

it('does not count validators that stopped between their two votes', () => {
  expect(consensusRoundOf(state('101/0/6', precommitted('20/40')), status())).toMatchObject({
    votedPower: 20n,
    ownVote: true,
  });
});

it('needs more than two thirds, exactly, at any size', async () => {
  await fc.assert(
    fc.property(fc.bigInt({ min: 1n, max: 2n ** 58n }), (third) => {
      const at = (voted: bigint) => consensusRoundOf(state('9/0/4', round(`${voted}/${third * 3n}`)), null);
      const [exactly, above] = [at(third * 2n), at(third * 2n + 1n)];
      expect(exactly && [hasQuorum(exactly), votedShare(exactly)]).toEqual([false, 0.6666]);
      expect(above && hasQuorum(above)).toBe(true);
    }),
    { seed: 1 },
  );
});

it('gives nothing for answers of another form', async () => {
  for (const tally of ['0/0', '41/40', '-1/40', 'x']) {
    expect(consensusRoundOf(state('101/0/4', round(tally)), status())).toBeNull();
  }
  expect(consensusRoundOf(state('101/7/4', round('20/40')), status())).toBeNull();
  await fc.assert(
    fc.property(fc.jsonValue(), fc.jsonValue(), (a, b) => consensusRoundOf({ round_state: a }, b) === null),
    { seed: 1 },
  );
});
