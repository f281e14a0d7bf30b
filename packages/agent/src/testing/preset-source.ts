import { create } from '@bufbuild/protobuf';
import { PRESETS, type PresetName } from '@hoodcloud/contracts/presets/presets';
import { ProbeSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { ComponentProbes, type ProbeConfig } from '../probes/component-probes.ts';
import type { SigningSource } from '../signing/signing-reader.ts';

/** A component that follows a preset, with its fields of agent.yaml and those of the node's other components. */
export function presetSource(name: PresetName, own: ProbeConfig, ...others: readonly ProbeConfig[]): SigningSource {
  return {
    component: { probes: new ComponentProbes(own) },
    siblings: others.map((config) => ({ probes: new ComponentProbes(config) })),
    probes: (PRESETS[name].health.probes ?? []).map(({ endpoint = 'rpc', rpc = '', get = '' }) =>
      create(ProbeSchema, { endpoint, method: rpc, path: get }),
    ),
  };
}
