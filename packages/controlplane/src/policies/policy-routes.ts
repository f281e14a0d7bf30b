import {
  POLICY_SPECS,
  type PolicyKind,
  type PolicyView,
  policyListQuerySchema,
  policyNameParamsSchema,
  policyPageSchema,
  policySchema,
  putPolicySchema,
} from '@hoodcloud/contracts/http/policies';
import type { FastifyInstance } from 'fastify';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { etagOf, requireMatch } from '../http/etag.ts';
import { conditionalMutationSchema, mutation } from '../http/mutation.ts';
import { decodeCursor, toPage } from '../http/page-cursor.ts';
import { notFound } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { isAsSaid, lockPolicy, type PolicyRef, removePolicy, writePolicy } from './policies.ts';
import { policyViews } from './policy-read-model.ts';

const PURPOSES: Readonly<Record<PolicyKind, string>> = {
  disruption_budget: 'A disruption budget limits how many nodes in its scope may be unavailable at once.',
  maintenance_window: 'A maintenance window defines when upgrades of the nodes in its scope may start.',
  freeze: 'A freeze prevents upgrades of the nodes in its scope from starting while it is in effect.',
  automatic_upgrade: 'An automatic upgrade policy lets the control plane start upcoming upgrades by itself.',
};

const nounOf = (kind: PolicyKind) =>
  kind === 'automatic_upgrade' ? 'policy for automatic upgrades' : kind.replaceAll('_', ' ');

/**
 * `GET /policies` and `GET|PUT|DELETE /policies/{kind}/{name}`. Each kind has a literal path, because each has its own
 * spec schema and OpenAPI groups methods by path.
 */
export function policyRoutes(api: FastifyInstance, db: Database): void {
  route(api, 'GET', '/policies', {
    scope: 'read',
    operationId: 'listPolicies',
    summary: 'List policies',
    description:
      'Returns one page of policies, ordered by kind and name, ' + 'each with the number of nodes it covers.',
    querystring: policyListQuerySchema,
    response: { 200: policyPageSchema },
    handler: async ({ query: { cursor, limit, kind, managed_by } }) => {
      let select = db
        .selectFrom('policies')
        .selectAll()
        .orderBy('kind')
        .orderBy('name')
        .limit(limit + 1);
      if (kind !== undefined) select = select.where('kind', '=', kind);
      if (managed_by !== undefined) select = select.where('managed_by', '=', managed_by);
      if (cursor) {
        const [afterKind, afterName] = decodeCursor(cursor, ['text', 'text']);
        select = select.where(sql<boolean>`(kind, name) > (${afterKind}, ${afterName})`);
      }
      const page = toPage(
        await select.execute(),
        limit,
        (row) => row,
        (row) => [row.kind, row.name],
      );
      return { ...page, items: await policyViews(db, page.items) };
    },
  });
  for (const kind of Object.keys(POLICY_SPECS) as PolicyKind[]) {
    route(api, 'GET', pathOf(kind), {
      scope: 'read',
      operationId: operationOf('get', kind),
      summary: `Get a ${nounOf(kind)}`,
      description:
        `${PURPOSES[kind]} ` +
        'Returns the policy and the number of nodes it covers. Send its ETag as If-Match to make a later ' +
        'change conditional.',
      params: policyNameParamsSchema,
      response: { 200: policySchema },
      handler: async ({ params: { name } }, reply) => {
        const policy = await byRef(db, { kind, name });
        reply.header('etag', etagOfPolicy(policy));
        return policy;
      },
    });
    route(api, 'PUT', pathOf(kind), {
      scope: 'admin',
      operationId: operationOf('put', kind),
      summary: `Create or replace a ${nounOf(kind)}`,
      description: `${PURPOSES[kind]} The change applies to active rollouts immediately. Sending the same policy again changes nothing.`,
      params: policyNameParamsSchema,
      ...conditionalMutationSchema,
      body: putPolicySchema(kind),
      response: { 200: policySchema },
      handler: mutation(db, 200, async (tx, request, reply) => {
        const ref = { kind, name: request.params.name };
        const before = await lockPolicy(tx, ref);
        requireMatch(request, before ? etagOfPolicy(before) : NO_POLICY);
        const body = request.body as { spec: unknown; managed_by: string | null; reason?: string };
        // An identical PUT changes nothing and wakes no rollout.
        if (!before || !isAsSaid(before, body)) {
          await writePolicy(tx, ref, before, { ...body, actor: actorOf(request) });
        }
        const policy = await byRef(tx, ref);
        reply.header('etag', etagOfPolicy(policy));
        return policy;
      }),
    });
    route(api, 'DELETE', pathOf(kind), {
      scope: 'admin',
      operationId: operationOf('delete', kind),
      summary: `Delete a ${nounOf(kind)}`,
      description:
        `${PURPOSES[kind]} ` +
        'Deletes the policy and returns it as it was. Rollouts that it was blocking are re-evaluated ' +
        'immediately.',
      params: policyNameParamsSchema,
      ...conditionalMutationSchema,
      response: { 200: policySchema },
      handler: mutation(db, 200, async (tx, request) => {
        const ref = { kind, name: request.params.name };
        const row = await lockPolicy(tx, ref);
        if (!row) throw notFound('policy', `${kind}/${ref.name}`);
        requireMatch(request, etagOfPolicy(row));
        const policy = await byRef(tx, ref);
        await removePolicy(tx, row, actorOf(request));
        return policy;
      }),
    });
  }
}

/** The ETag for conditional changes. */
const etagOfPolicy = ({ id, revision }: Pick<PolicyView, 'id' | 'revision'>) => etagOf([id, revision]);
/** The ETag of a policy that does not exist, which lets a client create it only if it is still absent. */
const NO_POLICY = etagOf(['no policy']);

const pathOf = (kind: PolicyKind) => `/policies/${kind}/:name`;

/** The operation of a kind: `putDisruptionBudget`. */
function operationOf(verb: 'get' | 'put' | 'delete', kind: PolicyKind): string {
  return `${verb}${kind.replaceAll(/(?:^|_)(\w)/g, (_, letter: string) => letter.toUpperCase())}`;
}

async function byRef(db: Db, { kind, name }: PolicyRef): Promise<PolicyView> {
  const row = await db
    .selectFrom('policies')
    .selectAll()
    .where('kind', '=', kind)
    .where('name', '=', name)
    .executeTakeFirst();
  const [policy] = row ? await policyViews(db, [row]) : [];
  if (!policy) throw notFound('policy', `${kind}/${name}`);
  return policy;
}
