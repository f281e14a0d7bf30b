import type { Feature, Services } from '../feature/feature.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import type { ChainHealthSource } from './chain-health.ts';
import { componentIncidents } from './component-incidents.ts';
import { conditionIncidents } from './condition-incidents.ts';
import { duplicateKeys } from './duplicate-keys.ts';
import { healthValidation } from './health-validation.ts';
import { heartbeatEvaluator } from './heartbeat-evaluator.ts';
import { heightDisagreements } from './height-disagreements.ts';
import { missedTurns } from './missed-turns.ts';
import { restartChecks } from './restart-checks.ts';
import { upgradeIncidents } from './upgrade-incidents.ts';
import { catchUpWatch, upgradeWatch } from './upgrade-watch.ts';

/** Derives node states and health check results from heartbeats. */
export function healthFeature(services: Services, chainHealth: ChainHealthSource): Feature {
  const evaluators = new ChainEvaluators(chainHealth, services.log);
  return {
    name: 'health',
    reconcilers: [
      healthValidation(services, evaluators),
      heartbeatEvaluator(services, evaluators),
      catchUpWatch(services),
      restartChecks(services, evaluators),
      upgradeWatch(services, evaluators),
      missedTurns(services),
      componentIncidents(services),
      conditionIncidents(services, evaluators),
      upgradeIncidents(services),
      duplicateKeys(services),
      heightDisagreements(services),
    ],
  };
}
