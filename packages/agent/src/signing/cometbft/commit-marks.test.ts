import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { addressOf } from '../../testing/validator-rpc-server.ts';
import { withoutOtherVotes } from './commit-marks.ts';

const [OWN, OTHER] = [addressOf('own'), addressOf('other')];
const abridge = withoutOtherVotes(OWN);

function voteOf(validator_address: string, block_id_flag = 2, signature: string | null = 'c2ln+/=='): object {
  return { block_id_flag, validator_address, timestamp: '2026-01-02T03:04:05.678Z', signature };
}

it.each([0, 2])("drops other validators' votes from JSON that is indented by %i", (indent) => {
  const text = JSON.stringify([voteOf(OTHER), voteOf(OWN), voteOf(OTHER, 3)], null, indent);
  expect(JSON.parse(abridge(text))).toEqual([null, voteOf(OWN), null]);
});

it("keeps the validator's own vote and the number of votes, wherever a chunk ends", async () => {
  const signature = fc.option(fc.oneof(fc.string(), fc.constant(JSON.stringify(voteOf(OTHER)))));
  const fields = fc.tuple(fc.constantFrom(OWN, OTHER, ''), fc.integer({ min: 1, max: 3 }), signature);
  const property = fc.property(fc.array(fields), fc.nat(2), fc.nat(), (all, indent, at) => {
    const votes = all.map((one) => voteOf(...one));
    const text = JSON.stringify(votes, null, indent);
    const cut = at % text.length;
    const read: unknown[] = JSON.parse(abridge(text.slice(0, cut)) + abridge(text.slice(cut)));
    expect(read.map((vote, index) => (all[index]?.[0] === OTHER ? (vote ?? votes[index]) : vote))).toEqual(votes);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});
