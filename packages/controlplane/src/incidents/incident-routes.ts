import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import {
  DEFAULT_RUNBOOKS,
  type IncidentView,
  incidentListQuerySchema,
  incidentPageSchema,
  incidentSchema,
} from '@hoodcloud/contracts/http/incidents';
import { controlRequestSchema } from '@hoodcloud/contracts/http/rollout-requests';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Database } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { etagOf, requireMatch } from '../http/etag.ts';
import { conditionalMutationSchema, mutation } from '../http/mutation.ts';
import { ProblemError } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { type IncidentReads, incidentById, listIncidents } from './incident-read-model.ts';
import { acknowledgeIncident, resolveIncident } from './incident-service.ts';

const one = { params: idParamsSchema, response: { 200: incidentSchema } };

const CONTROL_DOCS = {
  acknowledge: {
    summary: 'Acknowledge an incident',
    description:
      'Records that an operator has seen the incident, which stays unresolved. Repeating the request has no ' +
      'effect. Fails with 409 if the incident is already resolved.',
  },
  resolve: {
    summary: 'Resolve an incident',
    description:
      'Closes the incident, so the same cause can open a new one. Nothing changes on the host. Repeating the ' +
      'request has no effect.',
  },
};

/**
 * `GET /incidents`, `GET /incidents/{id}`, `POST /incidents/{id}/acknowledge|resolve`.
 * @param runbooks where the runbooks are: a URL or a path
 */
export function incidentRoutes(api: FastifyInstance, db: Database, runbooks = DEFAULT_RUNBOOKS): void {
  route(api, 'GET', '/incidents', {
    scope: 'read',
    operationId: 'listIncidents',
    summary: 'List incidents',
    description: 'Returns one page of the incidents that match the filters, newest first.',
    querystring: incidentListQuerySchema,
    response: { 200: incidentPageSchema },
    handler: ({ query }) => listIncidents({ db, runbooks }, query),
  });
  route(api, 'GET', '/incidents/:id', {
    scope: 'read',
    operationId: 'getIncident',
    summary: 'Get an incident',
    description:
      'Returns the incident with a link to its runbook. Send the ETag of the response as If-Match to ' +
      'acknowledge or resolve it only if it has not changed.',
    ...one,
    handler: async ({ params }, reply) => {
      const incident = await incidentById({ db, runbooks }, params.id);
      reply.header('etag', incidentEtag(incident));
      return incident;
    },
  });
  for (const kind of ['acknowledge', 'resolve'] as const) {
    route(api, 'POST', `/incidents/:id/${kind}`, {
      scope: 'operate',
      operationId: `${kind}Incident`,
      ...CONTROL_DOCS[kind],
      ...conditionalMutationSchema,
      body: controlRequestSchema,
      ...one,
      handler: mutation(db, 200, (tx, request) =>
        order({ db: tx, runbooks }, request, kind, { id: request.params.id, reason: request.body.reason }),
      ),
    });
  }
}

async function order(
  reads: IncidentReads,
  request: FastifyRequest,
  kind: 'acknowledge' | 'resolve',
  what: { readonly id: string; readonly reason: string | undefined },
): Promise<IncidentView> {
  const tx = reads.db;
  await tx.selectFrom('incidents').select('id').where('id', '=', what.id).forNoKeyUpdate().execute();
  const incident = await incidentById(reads, what.id);
  requireMatch(request, incidentEtag(incident));
  if (kind === 'acknowledge' && incident.status === 'resolved') {
    throw new ProblemError(409, 'incident_resolved', 'The incident is resolved already.');
  }
  const settle = kind === 'acknowledge' ? acknowledgeIncident : resolveIncident;
  await settle(tx, { ...what, actor: actorOf(request) });
  return incidentById(reads, what.id);
}

function incidentEtag({ id, status, acknowledged_at, resolved_at }: IncidentView): string {
  return etagOf([id, status, acknowledged_at, resolved_at]);
}
