import { selectSamples } from '../probes/component-probes.ts';
import { numberAt, valueAt } from '../probes/json-request.ts';
import { scrapeMetrics } from '../probes/metrics-scrape.ts';
import { nodeProbedBy, withNetwork } from './network-reader.ts';
import type { RunningProcess, SigningReader, SigningSource } from './signing-reader.ts';
import { VoteChecks, type VoteReading } from './vote-checks.ts';

const IS_ACTIVE = 'polkadot_node_is_active_validator';
const PRECOMMITS = 'substrate_finality_grandpa_precommits_total';
const HEIGHT = 'substrate_block_height';
/** The storage key of `Session.CurrentIndex`. */
const SESSION_INDEX = '0xcec5070d609dd3497f72bde07fc96ba072763800a36a99fdfc7c10f6415f6ee6';
const NO_METRICS = "its votes can't be read: set metrics_url in agent.yaml, usually to http://127.0.0.1:9615/metrics";

/** Follows the node's own count of its GRANDPA precommits. Its safe RPC methods name neither its keys nor its votes. */
export function polkadotReader(source: SigningSource, now: () => number = Date.now): SigningReader | null {
  const ask = nodeProbedBy(source, ['system_health']);
  if (ask === null) return null;
  const { metricsUrl } = source.component.probes;
  const resultOf = (name: string, ...params: string[]): Promise<string> =>
    ask({ name, params }, (body) => String(valueAt(body, 'result')));
  let lastActive: { readonly process: RunningProcess; readonly session: string } | null = null;

  const read = async (process: RunningProcess): Promise<VoteReading> => {
    if (lastActive === null && !(await resultOf('system_nodeRoles')).includes('Authority')) {
      return { standing: 'inactive', counters: { votes: null, chain: 0 } };
    }
    if (metricsUrl === null) return { error: NO_METRICS };
    if (await ask({ name: 'system_health' }, (body) => numberAt(body, 'result.isSyncing') === 1)) return {};
    const session = await resultOf('state_getStorage', SESSION_INDEX);
    const { samples, error } = await scrapeMetrics(metricsUrl, [IS_ACTIVE, PRECOMMITS, HEIGHT]);
    const metric = (selector: string): number | undefined => selectSamples(samples, selector)[0]?.value;
    const chain = metric(`${HEIGHT}{status="finalized"}`);
    if (chain === undefined) return { error: error || `metrics_url has no ${HEIGHT}` };
    if (metric(IS_ACTIVE) === undefined && lastActive === null) return { error: `metrics_url has no ${IS_ACTIVE}` };
    // The set changes only with the session. A node that comes back inactive within one has lost its session keys.
    if (metric(IS_ACTIVE) === 1) lastActive = { process, session };
    else if (lastActive?.process === process || lastActive?.session !== session) lastActive = null;
    return lastActive === null
      ? { standing: 'inactive', counters: { chain, votes: null } }
      : { standing: 'active', counters: { chain, votes: metric(PRECOMMITS) ?? 0 } };
  };
  return withNetwork(source, new VoteChecks(read, now));
}
