import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { SigningView } from '@hoodcloud/contracts/http/signing';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { until } from '@hoodcloud/testkit/until';
import { expect } from 'vitest';
import type { FleetNode } from '../cometbft-fleet.ts';
import { ForkRollout } from './fork-rollout.ts';
import { HEALTH_WAIT_SECONDS, type SdkFleet } from './sdk-fleet.ts';

/** The preset with shorter waits. It says nothing about signing. */
export const PRESET_PROFILE = {
  extends: 'cosmos-sdk',
  node_types: ['validator', 'full'],
  // The quorum guard keeps its default.
  quorum: undefined,
  health: { health_wait_seconds: HEALTH_WAIT_SECONDS, stable_seconds: 2 },
};

/** Starts a rollout of another build of v1. @param settings what the release changes in config.toml */
export async function rollOutPatch(
  fleet: SdkFleet,
  release: string,
  settings: object | null,
  ...flags: string[]
): Promise<ForkRollout> {
  const { v1 } = await ensureSdkReleases(['v1']);
  const content = Buffer.concat([await readFile(v1.path), Buffer.from(release)]);
  const path = join(fleet.chain.nodes[0]?.validator.home ?? '', 'patch');
  await writeFile(path, content);
  const binary = { release, path, sha256: createHash('sha256').update(content).digest('hex') };
  const edit = { path: `${FORKD_ON_HOST.home}/config/config.toml`, set: settings };
  await fleet.offerBinary(binary, settings ? { config_edits: [edit] } : {});
  return ForkRollout.start(fleet, binary, ...flags);
}

export function untilSigning(
  { plane }: SdkFleet,
  { host }: FleetNode,
  status: SigningView['status'] = 'signing',
  turns = status === 'signing' ? /[SPN]{8}$/ : /$/,
): Promise<SigningView> {
  return until(`${host.name} to be shown as ${status}`, async () => {
    const { signing } = await plane.hoodctl.node(host.name);
    if (signing?.status === status && turns.test(signing.turns)) return signing;
    throw new Error(JSON.stringify(signing));
  });
}

export async function incidentsOf({ plane }: SdkFleet, query = ''): Promise<IncidentView[]> {
  return (await plane.hoodctl.get<Page<IncidentView>>(`/incidents${query}`)).items;
}

/**
 * Expects a release to fail at the canary and reach no other node, the canary to sign again with its own key, and the
 * attempt to report the blocks that the chain lacks.
 * @returns the canary's row
 */
export async function expectCaughtAtCanary(
  fleet: SdkFleet,
  canary: FleetNode,
  release: string,
  settings: object,
): Promise<RolloutNodeView | undefined> {
  const { name } = canary.host;
  const before = await untilSigning(fleet, canary);
  const rollout = await rollOutPatch(fleet, release, settings, '--strategy', 'canary', '--canary', name);
  await rollout.until('the canary to have signed again', (_, rows) =>
    rows.some(({ missed }) => missed?.at_least === false),
  );
  await rollout.until('the rollout to pause', ({ status }) => status === 'paused');
  const after = await untilSigning(fleet, canary, 'signing', /[SPN]$/);
  const [row, ...others] = (await rollout.rows()).sort((one, other) => other.attempt_count - one.attempt_count);

  expect(row).toMatchObject({ node_name: name, status: 'failed', upgrade_phase: 'ROLLED_BACK' });
  expect(new Set(others.map(({ status }) => status))).toEqual(new Set(['pending']));
  expect(after.identity).toBe(canary.validator.address);
  // The outage can be over within one block, for example while the others wait for the canary's proposal.
  const missedOnChain = await fleet.chain.missedBetween(canary, before.last_turn, after.last_turn);
  if (missedOnChain > 0) expect(after.missable_blocks).toBeLessThan(before.missable_blocks ?? 0);
  // A busy machine can cost a block just before or after the attempt.
  const longestOutage = Math.max(
    ...after.turns
      .slice(before.last_turn - after.last_turn)
      .split(/[^M]/)
      .map(({ length }) => length),
  );
  expect(row?.missed?.count).toBeGreaterThanOrEqual(longestOutage);
  expect(row?.missed?.count).toBeLessThanOrEqual(missedOnChain);
  console.log(`${release}: missed ${row?.missed?.count} blocks. ${row?.error_message}`);
  await fleet.plane.hoodctl.post(`/rollouts/${rollout.id}/cancel`);
  return row;
}
