import { create } from '@bufbuild/protobuf';
import { type MetricsWanted, MetricsWantedSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { probeTimeoutMs, wireProbe, wireReference } from '../manifests/wire-probes.ts';
import type { KnownChain } from './chain-evaluators.ts';
import { rulesOf } from './chain-health.ts';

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
