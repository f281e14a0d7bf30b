import type { ChainComponentView, PutComponentRequest } from '@hoodcloud/contracts/http/stored-manifests';
import type { FoundHealth } from '@hoodcloud/contracts/presets/found-health';
import { presetNamed, unknownPresetMessage } from '@hoodcloud/contracts/presets/presets';
import { type PresetComponent, withComponents, withPreset } from '@hoodcloud/contracts/presets/profile-text';
import { profilePath } from '@hoodcloud/domain/chain-config/chain-paths';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { Db } from '../db/database.ts';
import { ProblemError } from '../http/problem-error.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import { changeStoredProfile } from '../manifests/stored-files.ts';

/** Lists a client that nodes run in the chain's stored profile, or gives it another preset. @throws ProblemError */
export async function putComponent(
  tx: Db,
  chains: ChainFiles,
  { id, binary, preset, actor, reason }: PutComponentRequest & Readonly<Record<'id' | 'binary' | 'actor', string>>,
): Promise<ChainComponentView> {
  if (preset !== undefined && !presetNamed(preset)) {
    throw new ProblemError(422, 'unknown_preset', `"preset": ${unknownPresetMessage(preset)}`);
  }
  // Listing the agent would let an API key choose what runs as root.
  const found = binary === AGENT_BINARY_NAME ? null : await discovered(tx, id, binary);
  if (found === null) throw new ProblemError(422, 'unknown_binary', `No node of ${id} runs a client named ${binary}.`);
  const stored = await changeStoredProfile(tx, chains, { chainProfileId: id, actor, reason }, (text) =>
    preset === undefined ? withComponents(id, text, [found]) : withPreset(id, text, binary, preset),
  );
  if (stored === null) {
    const extended = preset ?? found.preset;
    const entry = `{ name: ${binary}${extended && `, extends: ${extended}`} }`;
    const message = `${profilePath(id)} belongs to the config directory. Add ${entry} to its binaries there.`;
    throw new ProblemError(409, 'profile_not_stored', message);
  }
  const { binaries } = (await stored.chains.profile(id)).profile;
  return {
    binary_name: binary,
    preset: binaries.find(({ name }) => name === binary)?.extends ?? null,
    changed: stored.outcomes[profilePath(id)] === 'stored',
  };
}

/** What discovery found out about a client when its hosts joined; null if no node runs it. */
async function discovered(db: Db, chain: string, name: string): Promise<PresetComponent | null> {
  const rows = await db
    .selectFrom('nodes as n')
    .innerJoin('node_components as c', 'c.node_id', 'n.id')
    .leftJoin('node_enrollments as e', 'e.node_id', 'n.id')
    .select(['c.artifact_kind', 'e.components'])
    .where('n.chain_profile_id', '=', chain)
    .where('n.removed_at', 'is', null)
    .where('c.binary_name', '=', name)
    .orderBy('n.joined_at')
    .execute();
  if (rows[0] === undefined) return null;
  const reports = rows
    .flatMap(
      ({ components }) =>
        (components ?? []) as unknown as { binaryName: string; preset: string; health?: FoundHealth }[],
    )
    .filter(({ binaryName }) => binaryName === name);
  return {
    name,
    preset: [...reports.map(({ preset }) => preset), name].find((one) => presetNamed(one)) ?? '',
    health: reports.find(({ health }) => health)?.health,
    artifactKind: rows[0].artifact_kind,
  };
}
