import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ChainView } from '@hoodcloud/contracts/http/chains';
import type { AppliedDocument, PolicyView, PutPolicyInput } from '@hoodcloud/contracts/http/policies';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import type { ApiClient } from '../api/api-client.ts';
import { allPages } from '../api/api-client.ts';
import { manifestFork } from '../manifests/manifest-fork.ts';
import { type FieldDifference, fieldDifferences } from './field-differences.ts';

/** The difference between a document and the server's current state. */
export interface DocumentChange {
  /** `freeze/payout`. */
  readonly what: string;
  /** `differs`: the difference can be shown, but `apply` cannot change it. */
  readonly kind: 'create' | 'change' | 'unchanged' | 'delete' | 'differs';
  readonly differences: readonly FieldDifference[];
  /** A note shown next to the differences. */
  readonly remark: string | null;
  /** Applies the change, if there is one. */
  readonly carryOut: (query: { readonly dry_run?: boolean }) => Promise<unknown>;
}

const nothing = async () => undefined;

/** The server's current state. */
export interface Present {
  readonly api: ApiClient;
  readonly policies: readonly PolicyView[];
  /** Name of the source whose documents these are. */
  readonly managedBy: string;
}

/** What one document would change. */
export async function changeOf(document: AppliedDocument, present: Present): Promise<DocumentChange> {
  switch (document.kind) {
    case 'rollout':
      return rolloutChange(document, present);
    case 'chain':
      return chainChange(document, present);
    default:
      return policyChange(document, present);
  }
}

type PolicyDocument = Exclude<AppliedDocument, { kind: 'rollout' | 'chain' }>;

function policyChange({ kind, name, spec }: PolicyDocument, { api, policies, managedBy }: Present): DocumentChange {
  const body: PutPolicyInput = { spec, managed_by: managedBy };
  const carryOut = (query: { readonly dry_run?: boolean }) => api.put(PATHS.policy(kind, name), body, query);
  const what = `${kind}/${name}`;
  const now = policies.find((policy) => policy.kind === kind && policy.name === name);
  if (!now) return { what, kind: 'create', differences: fieldDifferences({}, spec), remark: null, carryOut };
  const differences = fieldDifferences(now.spec, JSON.parse(JSON.stringify(spec)));
  const owner =
    now.managed_by === managedBy ? null : `currently managed by ${now.managed_by ?? 'nobody (changed manually)'}`;
  if (differences.length === 0 && owner === null) {
    return { what, kind: 'unchanged', differences, remark: null, carryOut: nothing };
  }
  const changed = `last changed ${now.updated_at} by ${now.updated_by}`;
  return { what, kind: 'change', differences, remark: owner === null ? changed : `${changed}; ${owner}`, carryOut };
}

/** Deletes a policy that this source applied earlier and no longer lists. */
export function deletionOf({ kind, name, spec }: PolicyView, { api }: Present): DocumentChange {
  return {
    what: `${kind}/${name}`,
    kind: 'delete',
    differences: fieldDifferences(spec, {}),
    remark: null,
    carryOut: ({ dry_run }) => (dry_run ? nothing() : api.delete(PATHS.policy(kind, name))),
  };
}

/** A rollout is created once under its name and is not started. An existing rollout cannot be changed. */
async function rolloutChange(
  { name, spec }: Extract<AppliedDocument, { kind: 'rollout' }>,
  { api }: Present,
): Promise<DocumentChange> {
  const what = `rollout/${name}`;
  const [known] = await allPages<RolloutView>(api, PATHS.rollouts, { name });
  if (!known) {
    const carryOut = (query: { readonly dry_run?: boolean }) => api.post(PATHS.rollouts, { ...spec, name }, query);
    const remark = 'preview it with hoodctl rollout plan, then start it with hoodctl rollout start';
    return { what, kind: 'create', differences: fieldDifferences({}, spec), remark, carryOut };
  }
  // A fork replaces the defaults of these two fields.
  const implied =
    known.activation !== spec.activation && (await manifestFork(api, spec)) ? ['stage', 'activation'] : [];
  const asked = Object.fromEntries(
    Object.entries(spec).filter(([field]) => field in known && !implied.includes(field)),
  );
  const differences = fieldDifferences(known, asked, 'wanted');
  const remark = `rollout ${known.id} is ${known.status}`;
  if (differences.length === 0) return { what, kind: 'unchanged', differences, remark, carryOut: nothing };
  const advice = `${remark}: an existing rollout cannot be changed; use another name`;
  return { what, kind: 'differs', differences, remark: advice, carryOut: nothing };
}

/** Chains are files in the control plane's config directory, so they are compared but never written. */
async function chainChange(
  { name, spec }: Extract<AppliedDocument, { kind: 'chain' }>,
  { api }: Present,
): Promise<DocumentChange> {
  const chain = await api.get<ChainView>(PATHS.chain(name));
  const differences = fieldDifferences(chain, spec, 'wanted');
  const what = `chain/${name}`;
  if (differences.length === 0) return { what, kind: 'unchanged', differences, remark: null, carryOut: nothing };
  const remark = `edit ${name}/profile.yaml or runtime.yaml in the control plane's config directory`;
  return { what, kind: 'differs', differences, remark, carryOut: nothing };
}
