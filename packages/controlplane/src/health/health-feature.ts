import type { Feature, Services } from '../feature.ts';
import { catchUpWatch } from './catch-up.ts';
import type { ChainHealthSource } from './chain-health.ts';
import { ChainJudges } from './chain-judges.ts';
import { componentIncidents } from './component-incidents.ts';
import { healthValidation } from './health-validation.ts';
import { heartbeatEvaluator } from './heartbeat-evaluator.ts';

/** Derives node states and health check results from heartbeats. */
export function healthFeature(services: Services, chainHealth: ChainHealthSource): Feature {
  const judges = new ChainJudges(chainHealth, services.log);
  return {
    name: 'health',
    reconcilers: [
      healthValidation(services, judges),
      heartbeatEvaluator(services, judges),
      catchUpWatch(services),
      componentIncidents(services),
    ],
  };
}
