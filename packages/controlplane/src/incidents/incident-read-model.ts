import type { Page } from '@hoodcloud/contracts/common/fields';
import {
  type IncidentView,
  type incidentListQuerySchema,
  incidentSchema,
  runbookOf,
} from '@hoodcloud/contracts/http/incidents';
import type { z } from 'zod';
import type { Db } from '../db/database.ts';
import { newestFirst } from '../http/page-cursor.ts';
import { orNotFound } from '../http/problem-error.ts';
import { shownColumns } from '../http/views.ts';

type IncidentFilter = z.infer<typeof incidentListQuerySchema>;

export interface IncidentReads {
  readonly db: Db;
  /** Where the runbooks are: a URL or a path. */
  readonly runbooks: string;
}

/** One page of incidents, newest first. */
export async function listIncidents(
  { db, runbooks }: IncidentReads,
  filter: IncidentFilter,
): Promise<Page<IncidentView>> {
  let select = selectIncidents(db);
  if (filter.status) select = select.where('i.status', '=', filter.status);
  if (filter.node_id) select = select.where('i.node_id', '=', filter.node_id);
  if (filter.rollout_id) select = select.where('i.rollout_id', '=', filter.rollout_id);
  const view = (row: IncidentRow) => incidentView(row, runbooks);
  return newestFirst(select, 'i', filter, view);
}

/** One incident. @throws ProblemError 404 */
export async function incidentById({ db, runbooks }: IncidentReads, id: string): Promise<IncidentView> {
  const row = await selectIncidents(db).where('i.id', '=', id).executeTakeFirst();
  return incidentView(orNotFound(row, 'incident', id), runbooks);
}

function selectIncidents(db: Db) {
  return db
    .selectFrom('incidents as i')
    .leftJoin('nodes as n', 'n.id', 'i.node_id')
    .selectAll('i')
    .select(['n.name as node_name']);
}

type IncidentRow = Awaited<ReturnType<ReturnType<typeof selectIncidents>['executeTakeFirstOrThrow']>>;

function incidentView(row: IncidentRow, runbooks: string): IncidentView {
  return {
    ...shownColumns(incidentSchema, row),
    runbook: runbookOf(row.category, runbooks),
    details: row.details as Record<string, unknown>,
  };
}
