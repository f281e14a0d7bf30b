import { idParamsSchema, type Page, type PageQuery, pageSchema } from '@hoodcloud/contracts/common/fields';
import {
  type UpcomingUpgradeView,
  upcomingQuerySchema,
  upcomingUpgradeSchema,
  upgradeSourcesSchema,
} from '@hoodcloud/contracts/http/upcoming';
import {
  adoptDraftSchema,
  announcementParamsSchema,
  announceSchema,
  dismissUpcomingSchema,
  draftManifestRequestSchema,
  draftManifestSchema,
} from '@hoodcloud/contracts/http/upcoming-requests';
import type { FastifyInstance } from 'fastify';
import type { Database } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { mutate, mutation, mutationSchema } from '../http/mutation.ts';
import { decodeCursor, toPage } from '../http/page-cursor.ts';
import { notFound } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { type AdoptionFiles, adoptDraft, draftAsManifest } from './adopt-draft.ts';
import { announce } from './announce.ts';
import { dismissUpcoming } from './dismiss-upcoming.ts';
import { withLiveReadiness } from './live-readiness.ts';
import { readUpcoming, readUpgradeSources, requireUpcoming } from './read-upcoming.ts';

const response = { 200: upcomingUpgradeSchema };

const DISMISSALS = {
  dismiss: {
    operationId: 'dismissUpcomingUpgrade',
    summary: 'Dismiss an upcoming upgrade',
    description:
      'Marks an upgrade as `cancelled`, which ends its reminders and keeps policies from starting it. It comes back ' +
      'if its proposal passes or a rollout is created for it. Fails with `rollout_active` while it has a rollout.',
  },
  restore: {
    operationId: 'restoreUpcomingUpgrade',
    summary: 'Restore a dismissed upgrade',
    description: 'Puts a dismissed upgrade back in the calendar. Fails with `upcoming_closed` if it is over anyway.',
  },
} as const;

/** The calendar, its sources, and what operators can do with an upcoming upgrade. */
export function upcomingRoutes(api: FastifyInstance, db: Database, files: AdoptionFiles): void {
  const { chains } = files;
  route(api, 'GET', '/upcoming-upgrades', {
    scope: 'read',
    operationId: 'listUpcomingUpgrades',
    summary: 'List upcoming upgrades',
    description:
      'Lists what the sources announce, manifests with a fork, and rollouts with a start height or time, merged ' +
      'into one item per upgrade. The soonest comes first, and those without a date last.',
    querystring: upcomingQuerySchema,
    response: { 200: pageSchema(upcomingUpgradeSchema) },
    handler: async ({ query }) => {
      const page = pageOf(await readUpcoming(db, { chain: query.chain_profile_id, state: query.state }), query);
      return { ...page, items: await Promise.all(page.items.map((item) => withLiveReadiness(db, chains, item))) };
    },
  });
  route(api, 'GET', '/upcoming-upgrades/:id', {
    scope: 'read',
    operationId: 'getUpcomingUpgrade',
    summary: 'Get an upcoming upgrade',
    description: 'Returns one upgrade in any state, with its announcements, draft, manifests and rollouts.',
    params: idParamsSchema,
    response,
    handler: async ({ params }) => withLiveReadiness(db, chains, await requireUpcoming(db, params.id)),
  });
  route(api, 'GET', '/upgrade-sources', {
    scope: 'read',
    operationId: 'listUpgradeSources',
    summary: 'List the sources of upcoming upgrades',
    description: 'Shows when each source of each chain was last read. While one fails, upgrades may be missing.',
    tags: ['upcoming'],
    response: { 200: upgradeSourcesSchema },
    handler: async () => ({ items: await readUpgradeSources(db) }),
  });
  route(api, 'PUT', '/chains/:id/announcements/:key', {
    scope: 'admin',
    operationId: 'announceUpgrade',
    summary: 'Announce an upgrade',
    description:
      'For build pipelines: announces a version, or the binary for a governance plan, and returns the upcoming ' +
      'upgrade that it is part of. Sending the same body again changes nothing. Another checksum marks ' +
      'the draft as `changed`. To withdraw it, send it with the status `cancelled`.',
    tags: ['upcoming'],
    params: announcementParamsSchema,
    ...mutationSchema,
    body: announceSchema,
    response,
    handler: async (request, reply) => {
      const { id: chain, key } = request.params;
      if (!(await (await files.chains.latest(chain)).chains.chains()).includes(chain)) throw notFound('chain', chain);
      const announcing = { ...request.body, chain, key, actor: actorOf(request) };
      return mutate(db, reply, 200, async (tx) => withLiveReadiness(tx, chains, await announce(tx, files, announcing)));
    },
  });
  route(api, 'POST', '/upcoming-upgrades/:id/manifest', {
    scope: 'admin',
    operationId: 'renderDraftManifest',
    summary: 'Write the draft of an upcoming upgrade as a manifest',
    description:
      'Returns the manifest that the draft would become, to review and then to sign or commit. It stores nothing. ' +
      'Fails as adopting does if the draft is incomplete or a file was replaced.',
    params: idParamsSchema,
    body: draftManifestRequestSchema,
    response: { 200: draftManifestSchema },
    handler: ({ params, body }) => db.transaction().execute((tx) => draftAsManifest(tx, files, params.id, body)),
  });
  route(api, 'POST', '/upcoming-upgrades/:id/adopt', {
    scope: 'admin',
    operationId: 'adoptDraft',
    summary: 'Adopt the draft of an upcoming upgrade',
    description:
      'Stores the draft as an unsigned manifest for each node type that has none, and lists them in `manifests`. ' +
      'It starts nothing, and is refused wherever an unsigned manifest is, ' +
      'unless `trust.drafts` in the chain’s profile accepts what vouches for the draft. Fails with `draft_unusable` if the ' +
      'draft is incomplete, and with `draft_changed` if a file was replaced.',
    params: idParamsSchema,
    ...mutationSchema,
    body: adoptDraftSchema,
    response,
    handler: mutation(db, 200, async (tx, request) => {
      const adoption = { ...request.body, actor: actorOf(request) };
      return withLiveReadiness(tx, chains, await adoptDraft(tx, files, request.params.id, adoption));
    }),
  });
  for (const control of ['dismiss', 'restore'] as const) {
    route(api, 'POST', `/upcoming-upgrades/:id/${control}`, {
      scope: 'admin',
      ...DISMISSALS[control],
      params: idParamsSchema,
      ...mutationSchema,
      body: dismissUpcomingSchema,
      response,
      handler: mutation(db, 200, async (tx, request) => {
        const order = { ...request.params, ...request.body, control, actor: actorOf(request) };
        return withLiveReadiness(tx, chains, await dismissUpcoming(tx, files, order));
      }),
    });
  }
}

/** Estimates move with every block, so a cursor names the last item, and its position in case that has gone. */
function pageOf(all: readonly UpcomingUpgradeView[], { cursor, limit }: PageQuery): Page<UpcomingUpgradeView> {
  const [lastId, position = 0] = cursor === undefined ? [] : decodeCursor(cursor, ['uuid', 'number']);
  const start = all.findIndex(({ id }) => id === lastId) + 1 || Math.max(0, Number(position));
  return toPage(
    all.slice(start),
    limit,
    (item) => item,
    (item) => [item.id, all.indexOf(item)],
  );
}
