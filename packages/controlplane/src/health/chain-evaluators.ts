import { create } from '@bufbuild/protobuf';
import { type MetricsWanted, MetricsWantedSchema } from '@hoodcloud/contracts/wire/agent-v1';
import type { Logger } from '../feature/feature.ts';
import { probeTimeoutMs, wireProbe, wireReference } from '../manifests/wire-probes.ts';
import { type ChainEvaluator, compileChainEvaluator } from './chain-evaluator.ts';
import { type ChainHealth, type ChainHealthSource, rulesOf } from './chain-health.ts';

/** How long a profile is cached; a changed expression takes effect within this time. */
const FRESH_MS = 10_000;

export interface KnownChain {
  readonly health: ChainHealth;
  readonly evaluate: ChainEvaluator;
}

interface Entry {
  readonly known: KnownChain | null;
  readonly text: string;
  readonly readAt: number;
}

/** Caches compiled health rules by chain. Profiles are reread periodically and recompiled only when they change. */
export class ChainEvaluators {
  readonly #source: ChainHealthSource;
  readonly #log: Logger;
  readonly #entries = new Map<string, Entry>();

  constructor(source: ChainHealthSource, log: Logger) {
    this.#source = source;
    this.#log = log;
  }

  /** The chain's rules; null when its profile is missing or invalid, in which case no node counts as healthy. */
  async of(chainProfileId: string): Promise<KnownChain | null> {
    const before = this.#entries.get(chainProfileId);
    if (before && Date.now() - before.readAt < FRESH_MS) return before.known;
    const entry = await this.#read(chainProfileId, before);
    this.#entries.set(chainProfileId, entry);
    return entry.known;
  }

  async #read(chainProfileId: string, before: Entry | undefined): Promise<Entry> {
    const readAt = Date.now();
    try {
      const health = await this.#source(chainProfileId);
      const text = JSON.stringify(health);
      // Another caller may have compiled the same text meanwhile; sessions compare the compiled rules by identity.
      const latest = this.#entries.get(chainProfileId);
      if (latest?.text === text) return { ...latest, readAt };
      return { known: health && { health, evaluate: compileChainEvaluator(health) }, text, readAt };
    } catch (error) {
      this.#log.error({ err: error, chain_profile_id: chainProfileId }, 'could not load the chain profile');
      // Keep the last valid profile, so that one being edited does not disable health evaluation.
      return before ? { ...before, readAt } : { known: null, text: '', readAt };
    }
  }
}

/** What a component's heartbeats must carry; nothing while its chain has no valid profile. */
export function metricsWanted(chain: KnownChain | null, binaryName: string): MetricsWanted {
  if (chain === null) return create(MetricsWantedSchema, { binaryName });
  const { probes = [], reference } = rulesOf(chain.health, binaryName);
  return create(MetricsWantedSchema, {
    binaryName,
    metricNames: [...chain.evaluate.metricNames],
    heightMetric: chain.health.height_metric ?? '',
    probeTimeoutMs: probeTimeoutMs(chain.health),
    probes: probes.map(wireProbe),
    ...(reference && { reference: wireReference(reference) }),
  });
}
