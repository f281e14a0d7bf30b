import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runWith, type SentRequest } from '../testing/cli-run.ts';
import { rolloutView } from '../testing/sample-views.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodctl-apply-'));
});
afterAll(() => rm(folder, { recursive: true }));

async function file(text: string): Promise<string> {
  const path = join(folder, 'fleet.yaml');
  await writeFile(path, text);
  return path;
}

const BUDGET = `kind: disruption_budget
name: one-a-zone
spec: { per: zone, max_unavailable: 1 }
`;
const ROLLOUT = `kind: rollout
name: gaia-v20
spec: { chain_profile_id: gaia, node_type: full, upgrade_id: v20, strategy: rolling, batch_size: 2 }
`;
const policy = (over: object = {}) => ({
  id: '11111111-1111-4111-8111-111111111111',
  kind: 'disruption_budget',
  name: 'one-a-zone',
  spec: { scope: {}, per: 'zone', max_unavailable: 1 },
  revision: 1,
  managed_by: 'apply',
  created_by: 'key:ann',
  created_at: '2026-01-01T00:00:00Z',
  updated_by: 'key:bob',
  updated_at: '2026-01-02T00:00:00Z',
  covered_nodes: 4,
  ...over,
});

/** A server with these policies and rollouts. */
const server =
  (policies: readonly object[], rollouts: readonly object[] = []) =>
  ({ method, path }: SentRequest) => {
    if (method !== 'GET') return { body: {} };
    return { body: { items: path.includes('rollouts') ? rollouts : policies, next_cursor: null } };
  };
const written = (requests: readonly SentRequest[]) =>
  requests.filter(({ method }) => method !== 'GET').map(({ method, path }) => `${method} ${path}`);

describe('hoodctl apply', () => {
  it('validates every document on the server before applying the first', async () => {
    const run = await runWith(server([]), 'apply', '-f', await file(`${BUDGET}---\n${ROLLOUT}`));
    expect(run.code).toBe(0);
    expect(written(run.requests)).toEqual([
      'PUT /api/v1/policies/disruption_budget/one-a-zone?dry_run=true',
      'POST /api/v1/rollouts?dry_run=true',
      'PUT /api/v1/policies/disruption_budget/one-a-zone',
      'POST /api/v1/rollouts',
    ]);
  });

  it('writes nothing when applied again', async () => {
    const known = rolloutView({ name: 'gaia-v20', chain_profile_id: 'gaia', node_type: 'full', upgrade_id: 'v20' });
    const same = { ...known, strategy: 'rolling', batch_size: 2, canary_size: 1, failure_threshold: 0 };
    const run = await runWith(server([policy()], [same]), 'apply', '-f', await file(`${BUDGET}---\n${ROLLOUT}`));
    expect(written(run.requests)).toEqual([]);
    expect(run.out).toMatch(/^= disruption_budget\/one-a-zone: unchanged/m);
  });

  it('a fork is unchanged although its manifest has set the staging and the activation', async () => {
    const spec = { chain_profile_id: 'gaia', node_type: 'full', upgrade_id: 'v20' };
    const implied = { strategy: 'all_at_once', stage: true, activation: 'plan', start_at_height: 500 } as const;
    const known = rolloutView({
      name: 'gaia-v20',
      ...spec,
      ...implied,
      batch_size: 1,
      canary_size: 1,
      failure_threshold: 0,
    });
    const manifests = [{ upgrade_id: 'v20', upgrade: { fork: { plan: 'v20', height: 500 } } }];
    const document = await file(JSON.stringify({ kind: 'rollout', name: 'gaia-v20', spec }));
    const run = await runWith(server(manifests, [known]), 'apply', '-f', document);
    expect([run.code, run.out]).toEqual([0, expect.stringMatching(/^= rollout\/gaia-v20: unchanged/m)]);
  });

  it('does not recreate an existing rollout that differs', async () => {
    const run = await runWith(server([], [rolloutView({ name: 'gaia-v20' })]), 'apply', '-f', await file(ROLLOUT));
    expect([run.code, written(run.requests)]).toEqual([1, []]);
    expect(run.out).toContain('! rollout/gaia-v20: differs');
    expect(run.out).toContain('an existing rollout cannot be changed');
  });

  it('reports an invalid document by file, line and field, and sends nothing', async () => {
    const bad = `${BUDGET}---\nkind: freeze\nname: payout\nspec:\n  from: tomorrow\n  to: 2026-12-27T00:00:00Z\n  reason: x\n`;
    const path = await file(bad);
    const run = await runWith(server([]), 'apply', '-f', path);
    expect([run.code, run.requests]).toEqual([2, []]);
    expect(run.err).toContain(`${path}:8:9: "spec.from"`);
  });

  it('rejects a duplicate definition and reports both locations', async () => {
    const path = await file(`${BUDGET}---\n${BUDGET}`);
    const run = await runWith(server([]), 'apply', '-f', path);
    expect(run.code).toBe(2);
    expect(run.err).toContain(`${path}:5: disruption_budget/one-a-zone is already defined at ${path}:1`);
  });

  it('--prune deletes only policies that this source applied', async () => {
    const others = [policy({ name: 'old' }), policy({ name: 'theirs', managed_by: 'other' }), policy()];
    const run = await runWith(server(others), 'apply', '-f', await file(BUDGET), '--prune');
    expect(written(run.requests)).toEqual(['DELETE /api/v1/policies/disruption_budget/old']);
  });
});

describe('hoodctl diff', () => {
  it('shows a manual change with its actor and time, and exits 4', async () => {
    const drifted = policy({ spec: { scope: {}, per: 'zone', max_unavailable: 5 }, managed_by: null });
    const run = await runWith(server([drifted]), 'diff', '-f', await file(BUDGET));
    expect([run.code, written(run.requests)]).toEqual([4, []]);
    expect(run.out).toContain('~ disruption_budget/one-a-zone: change (last changed 2026-01-02T00:00:00Z by key:bob');
    expect(run.out).toContain('    - max_unavailable: 5\n    + max_unavailable: 1\n');
  });

  it('exits 0 when nothing differs', async () => {
    const run = await runWith(server([policy()]), 'diff', '-f', await file(BUDGET));
    expect(run.code).toBe(0);
  });

  it('compares a chain with its document and says where to edit it', async () => {
    const answer = ({ path }: SentRequest) =>
      path.includes('/chains/gaia')
        ? { body: { chain_profile_id: 'gaia', two_person_approval: false, nodes: 9 } }
        : { body: { items: [], next_cursor: null } };
    const chain = 'kind: chain\nname: gaia\nspec: { two_person_approval: true }\n';
    const run = await runWith(answer, 'diff', '-f', await file(chain));
    expect(run.code).toBe(4);
    expect(run.out).toContain(
      "! chain/gaia: differs (edit gaia/profile.yaml or runtime.yaml in the control plane's config directory",
    );
  });
});
