/** The same as Prometheus' default scrape timeout. */
export const DEFAULT_PROBE_TIMEOUT_MS = 10_000;

/** A heartbeat waits for its probe, and must still arrive before the node counts as offline. */
export const MAX_PROBE_TIMEOUT_MS = 20_000;

/** The most series that one component may report in a heartbeat. */
export const MAX_SERIES = 5_000;

/** What every agent reports as the probe error of a component that has no probe. */
export const NO_PROBE = "the agent's configuration gives no metrics_url for this component";
