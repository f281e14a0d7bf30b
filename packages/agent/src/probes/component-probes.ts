import type { Probe } from '@hoodcloud/contracts/wire/agent-v1';
import { DEFAULT_PROBE_TIMEOUT_MS, NO_PROBE } from '@hoodcloud/domain/health/probe-value';
import { heightOf, matchingSeries, parseSeriesSelector } from '@hoodcloud/domain/health/series-selector';
import type { EndpointConfig, ProbeFields } from '../config/probe-fields.ts';
import { type ProbeReading, probeName, ReferenceHead, type ReferenceReading, runProbe } from './json-probe.ts';
import { type ForkReport, forkSourceOf, KnownForks, type Observed } from './known-forks.ts';
import { type MetricSample, scrapeMetrics } from './metrics-scrape.ts';

/** What the control plane wants to have read. */
export interface WantedValues {
  /** Those that no probe provides are read from the Prometheus endpoint. */
  readonly metricNames: readonly string[];
  readonly probes: readonly Probe[];
  /** 0: the default. */
  readonly probeTimeoutMs: number;
}

export interface ProbeConfig extends ProbeFields {
  readonly metrics_url?: string | null;
}

/** Reads one component. The control plane says what to read; only agent.yaml says where, and with which credentials. */
export class ComponentProbes {
  readonly #config: ProbeConfig;
  readonly #reference = new ReferenceHead();
  readonly #forks = new KnownForks();
  /** The last series of each metric, by the source that they came from. */
  readonly #seen = new Map<string, readonly MetricSample[]>();

  constructor(config: ProbeConfig) {
    this.#config = config;
  }

  /** Null when agent.yaml does not list them, which differs from listing none. */
  get validators(): readonly string[] | null {
    return this.#config.validators?.map(String) ?? null;
  }

  get isValidatorClient(): boolean {
    return this.#config.validator_client === true || this.endpoint('keymanager') !== null;
  }

  get metricsUrl(): string | null {
    return this.#config.metrics_url ?? null;
  }

  get endpointNames(): readonly string[] {
    return Object.keys(this.#config.endpoints ?? {});
  }

  endpoint(name: string): EndpointConfig | null {
    const { endpoints = {} } = this.#config;
    return (Object.hasOwn(endpoints, name) && endpoints[name]) || null;
  }

  /**
   * Reads all sources at once. A probe whose endpoint this component lacks is not an error of the component, because
   * another component of the node may provide its values. Never throws.
   */
  async read({ metricNames, probes, probeTimeoutMs }: WantedValues): Promise<ProbeReading> {
    const timeoutMs = probeTimeoutMs || DEFAULT_PROBE_TIMEOUT_MS;
    const names = metricNames.filter((name) => probeOf(name, probes) === undefined);
    const url = this.metricsUrl;
    const [scrape, ...answers] = await Promise.all([
      scrapeMetrics(url ?? '', url === null ? [] : names, timeoutMs),
      ...probes.map((probe) => {
        const endpoint = this.endpoint(probe.endpoint);
        return endpoint === null ? unconfigured(probe) : runProbe(probe, endpoint, timeoutMs);
      }),
    ]);
    const samples = [scrape, ...answers].flatMap((reading) => reading.samples);
    for (const name of new Set(samples.map((sample) => sample.name))) {
      this.#seen.set(
        sourceOf(name, probes),
        samples.filter((sample) => sample.name === name),
      );
    }
    const hasSource = url !== null || probes.some((probe) => this.endpoint(probe.endpoint) !== null);
    // A validator client's preset asks for nothing, which must not make it healthy.
    const needsNone = names.length + probes.length === 0 && !this.isValidatorClient;
    const errors = [scrape, ...answers].flatMap(({ error }) => error || []);
    return {
      samples,
      valueErrors: Object.fromEntries(answers.flatMap(({ valueErrors }) => Object.entries(valueErrors))),
      error: hasSource || needsNone ? errors.join('; ') : NO_PROBE,
    };
  }

  /** Reads only what the selector needs. Null when that fails or gives no single height. */
  async readHeight(selector: string, probes: readonly Probe[], probeTimeoutMs: number): Promise<number | null> {
    const name = metricNameOf(selector);
    const probe = probeOf(name, probes);
    const { samples } = await this.read({ metricNames: [name], probes: probe ? [probe] : [], probeTimeoutMs });
    return heightOf(selectSamples(samples, selector));
  }

  /** Whether any reading since the agent started had a series for the selector. */
  hasMatched(selector: string, probes: readonly Probe[]): boolean {
    return selectSamples(this.#seen.get(sourceOf(metricNameOf(selector), probes)) ?? [], selector).length > 0;
  }

  /** The chain's head as last read from the reference endpoint; null if this host has none. */
  referenceHead(probe: Probe, probeTimeoutMs: number): ReferenceReading | null {
    const endpoint = this.endpoint(probe.endpoint);
    return endpoint && this.#reference.poll(probe, endpoint, probeTimeoutMs || DEFAULT_PROBE_TIMEOUT_MS);
  }

  /** The forks that an Ethereum client last said it knows; null for any other. @param probes null between sessions */
  knownForks(probes: readonly Probe[] | null, seen: Observed): ForkReport | null {
    return this.#forks.poll(probes === null ? undefined : forkSourceOf(probes, (name) => this.endpoint(name)), seen);
  }
}

/** The probe that provides a metric; undefined for one of the Prometheus endpoint. */
export function probeOf(metricName: string, probes: readonly Probe[]): Probe | undefined {
  return probes.find(({ values }) => values.some(({ name }) => name === metricName));
}

export function metricNameOf(selector: string): string {
  return parseSeriesSelector(selector)?.name ?? selector;
}

export function selectSamples(samples: readonly MetricSample[], selectorText: string): MetricSample[] {
  const selector = parseSeriesSelector(selectorText);
  if (selector === null) return [];
  return matchingSeries(selector, samples).filter(({ name }) => name === selector.name);
}

/** Changes when the profile keeps a value's name but takes it from somewhere else. */
function sourceOf(metricName: string, probes: readonly Probe[]): string {
  const probe = probeOf(metricName, probes);
  if (probe === undefined) return metricName;
  const { path, type } = probe.values.find(({ name }) => name === metricName) ?? {};
  return JSON.stringify([metricName, probeName(probe), probe.paramsJson, path, type]);
}

function unconfigured(probe: Probe): ProbeReading {
  const cause = `${probeName(probe)} can't be read: the component has no endpoints.${probe.endpoint} in agent.yaml`;
  return { samples: [], error: '', valueErrors: Object.fromEntries(probe.values.map(({ name }) => [name, cause])) };
}
