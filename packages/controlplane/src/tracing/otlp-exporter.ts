import { ROOT_CONTEXT, SpanKind, SpanStatusCode, TraceFlags, type Tracer, trace } from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import { type ReadableSpan, type SpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import type { AttemptSpan, TracedService } from './attempt-spans.ts';

const KINDS: Readonly<Partial<Record<TracedService, SpanKind>>> = {
  'hoodcloud-api': SpanKind.SERVER,
  'hoodcloud-gateway': SpanKind.PRODUCER,
};

/** Sends finished spans to an OTLP receiver. */
export class OtlpExporter {
  readonly #exporter: OTLPTraceExporter;
  readonly #recorder = new SpanRecorder();
  readonly #tracers = new Map<TracedService, Tracer>();

  /**
   * @param url where traces are posted; headers, timeout and compression are OpenTelemetry's own variables
   *   (`OTEL_EXPORTER_OTLP_HEADERS` and the like), read by its exporter
   */
  constructor(url: string) {
    this.#exporter = new OTLPTraceExporter({ url });
  }

  /** @throws when the export fails; the receiver may have stored some spans, so a retry uses the same IDs */
  async export(spans: readonly AttemptSpan[]): Promise<void> {
    const made = spans.map((span) => this.#recorder.record(this.#tracer(span.service), span));
    await new Promise<void>((resolve, reject) => {
      this.#exporter.export(made, ({ error, code }) => {
        if (code === 0) resolve();
        else reject(error ?? new Error('the OTLP receiver did not accept the traces'));
      });
    });
  }

  async close(): Promise<void> {
    await this.#exporter.shutdown();
  }

  /** Each service has its own resource, so that a service map shows the calls between them. */
  #tracer(service: TracedService): Tracer {
    const known = this.#tracers.get(service);
    if (known) return known;
    const own = resourceFromAttributes({ 'service.name': service, 'service.namespace': 'hoodcloud' });
    const provider = new TracerProvider({
      resource: detectResources({ detectors: [envDetector] }).merge(own),
      idGenerator: this.#recorder,
      spanProcessors: [this.#recorder],
    });
    const tracer = provider.getTracer('hoodcloud-rollout');
    this.#tracers.set(service, tracer);
    return tracer;
  }
}

/** Creates spans with given IDs instead of the SDK's random ones. */
class SpanRecorder implements SpanProcessor {
  #next = { traceId: '', spanId: '' };
  #ended: ReadableSpan | null = null;

  record(tracer: Tracer, span: AttemptSpan): ReadableSpan {
    this.#next = span;
    const parent =
      span.parentId === null
        ? ROOT_CONTEXT
        : trace.setSpanContext(ROOT_CONTEXT, {
            traceId: span.traceId,
            spanId: span.parentId,
            traceFlags: TraceFlags.SAMPLED,
            isRemote: true,
          });
    const kind = KINDS[span.service] ?? SpanKind.INTERNAL;
    const started = tracer.startSpan(
      span.name,
      { kind, startTime: span.start, attributes: { ...span.attributes } },
      parent,
    );
    if (span.error !== null) started.setStatus({ code: SpanStatusCode.ERROR, message: span.error });
    started.end(span.end);
    const ended = this.#ended;
    this.#ended = null;
    if (ended === null)
      throw new Error(`span ${span.name} was not recorded; OTEL_SDK_DISABLED or a sampler leaves it out`);
    return ended;
  }

  generateTraceId(): string {
    return this.#next.traceId;
  }

  generateSpanId(): string {
    return this.#next.spanId;
  }

  onStart(): void {
    // Spans are recorded when they end.
  }

  onEnd(span: ReadableSpan): void {
    this.#ended = span;
  }

  async forceFlush(): Promise<void> {
    // Nothing is buffered.
  }

  async shutdown(): Promise<void> {
    // nothing is held open
  }
}
