import type { Database } from '../db/database.ts';
import { cursorFromNow, moveCursor } from '../events/event-cursor.ts';
import { listEvents } from '../events/event-read-model.ts';
import { EVENTS_PUBLISHED } from '../events/event-relay.ts';
import type { Reconciler } from '../feature/feature.ts';
import { setDegradation } from '../telemetry/degradations.ts';
import { attemptHistory } from './attempt-history.ts';
import { attemptSpans } from './attempt-spans.ts';
import type { OtlpExporter } from './otlp-exporter.ts';

const CONSUMER = 'traces';
const BATCH = 200;

/**
 * Builds a trace for each finished attempt from its stored history and exports it at least once. Only attempts that
 * finish after tracing was enabled are exported. An outage of the receiver delays nothing else.
 * @param open loads OpenTelemetry on the first run, so that only the exporting instance pays for it
 */
export function traceExport(db: Database, open: () => Promise<Pick<OtlpExporter, 'export'>>): Reconciler {
  let exporter: Pick<OtlpExporter, 'export'> | null = null;
  return {
    name: 'trace-export',
    intervalMs: 2000,
    wokenBy: EVENTS_PUBLISHED,
    run: async () => {
      exporter ??= await open();
      try {
        const did = await exportBatch(db, exporter);
        setDegradation('traces', null);
        return did;
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        setDegradation('traces', `export failed; traces are queued until the receiver accepts them (${why})`);
        throw error;
      }
    },
  };
}

async function exportBatch(db: Database, exporter: Pick<OtlpExporter, 'export'>): Promise<number> {
  const after = await cursorFromNow(db, CONSUMER);
  const { items, next_after: last } = await listEvents(db, { after, limit: BATCH });
  for (const event of items) {
    const attempt = await attemptHistory(db, event);
    if (attempt === null) continue;
    await exporter.export(attemptSpans(attempt));
    await moveCursor(db, CONSUMER, event.seq);
  }
  if (last > after) await moveCursor(db, CONSUMER, last);
  return items.length;
}
