import { ComponentProbes, type ProbeConfig } from '@hoodcloud/agent/probes/component-probes';
import { runProbe } from '@hoodcloud/agent/probes/json-probe';
import type { PresetName } from '@hoodcloud/contracts/presets/presets';
import { profileFromPresets } from '@hoodcloud/contracts/presets/profile-text';
import { compileChainEvaluator, type Evaluation } from '@hoodcloud/controlplane/health/chain-evaluator';
import { rulesOf } from '@hoodcloud/controlplane/health/chain-health';
import { parseProfile } from '@hoodcloud/controlplane/manifests/parse-file';
import { wireProbe, wireReference } from '@hoodcloud/controlplane/manifests/wire-probes';

const TIMEOUT_MS = 60_000;

/** One node whose components follow presets. It is read by the agent's code and evaluated by the control plane's. */
export class PresetNode {
  readonly #names: readonly PresetName[];
  readonly #health;
  readonly #evaluator;

  constructor(...names: readonly PresetName[]) {
    const components = names.map((name) => ({ name, preset: name, artifactKind: 'file' }) as const);
    const { health, binaries } = parseProfile('profile.yaml', profileFromPresets('x', components), 'x').profile;
    this.#names = names;
    this.#health = { ...health, binaries };
    this.#evaluator = compileChainEvaluator(this.#health);
  }

  /** @param configs the addresses of each component, as in agent.yaml */
  async read(...configs: readonly ProbeConfig[]): Promise<Evaluation> {
    const { metricNames, evaluate } = this.#evaluator;
    const reports = this.#names.map(async (binaryName, index) => {
      const probes = (rulesOf(this.#health, binaryName).probes ?? []).map(wireProbe);
      const wanted = { metricNames, probes, probeTimeoutMs: TIMEOUT_MS };
      const { samples, error, valueErrors } = await new ComponentProbes(configs[index] ?? {}).read(wanted);
      return { binaryName, active: true, mainPid: 1, metrics: samples, metricsError: error, valueErrors };
    });
    return evaluate(await Promise.all(reports));
  }

  /** The height that the node would give as another node's reference; null if the preset has no reference. */
  async referenceHeight({ endpoints = {} }: ProbeConfig): Promise<number | string | null> {
    const [endpoint] = Object.values(endpoints);
    if (!this.#health.reference || !endpoint) return null;
    const { samples, error } = await runProbe(wireReference(this.#health.reference), endpoint, TIMEOUT_MS);
    return samples[0]?.value ?? error;
  }
}
