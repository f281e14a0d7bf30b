import type { Page } from '@hoodcloud/contracts/common/fields';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { PolicyView } from '@hoodcloud/contracts/http/policies';
import { policyText } from '@hoodcloud/contracts/http/policy-text';
import { Group } from '@mantine/core';
import { type ApiClient, ApiError, type Seen } from '../api/api-client.ts';
import { localTimes } from '../api/local-time.ts';
import type { Question } from '../components/ask-reason.tsx';
import { ControlButton } from '../components/control-button.tsx';
import { POLICY_FORMS, type PolicyForm, specOf } from './policy-forms.ts';

/** One button for each kind of policy that can be created here. */
export function NewPolicyButtons() {
  return (
    <Group gap="xs" role="group" aria-label="New policy">
      {Object.entries(POLICY_FORMS).map(([kind, form]) => (
        <ControlButton key={kind} label={`New ${form.noun}`} scope="admin" question={() => creation(kind, form)} />
      ))}
    </Group>
  );
}

/** Edits or deletes a policy. */
export function PolicyButtons({ policy }: { readonly policy: PolicyView }) {
  const form = POLICY_FORMS[policy.kind];
  const name = `${policy.kind}/${policy.name}`;
  return (
    <Group gap={6}>
      {form && (
        <ControlButton
          label="Edit"
          ariaLabel={`Edit ${name}`}
          scope="admin"
          small
          question={() => edit(policy, form)}
        />
      )}
      <ControlButton
        label="Delete"
        ariaLabel={`Delete ${name}`}
        scope="admin"
        small
        question={() => deletion(policy)}
      />
    </Group>
  );
}

function creation(kind: string, form: PolicyForm): Question {
  return {
    title: `New ${form.noun}`,
    consequence: form.effect,
    button: 'Create',
    fields: [{ name: 'name', label: 'Name', placeholder: 'Lower-case letters, digits and dashes' }, ...form.fields],
    send: async (api, answers, reason) => {
      const name = answers.name?.trim() ?? '';
      const path = PATHS.policy(kind, name);
      const spec = specOf(form, answers, null);
      // The API would replace it.
      if (await exists(api, kind, name))
        throw new Error(`A ${form.noun} named ${name} exists. Edit it, or choose another name.`);
      return api.change('PUT', path, { spec, reason }, null);
    },
  };
}

function edit(policy: PolicyView, form: PolicyForm): Question {
  const path = PATHS.policy(policy.kind, policy.name);
  return {
    title: `Edit the ${form.noun} ${policy.name}`,
    consequence: `${form.effect}${managedNote(policy)}`,
    button: 'Save',
    fields: form.fields.map((field) => ({ ...field, initial: field.show(policy.spec) })),
    send: async (api, answers, reason) =>
      api.change('PUT', path, { spec: specOf(form, answers, policy.spec), reason }, await unchanged(api, policy)),
  };
}

function deletion(policy: PolicyView): Question {
  return {
    title: `Delete ${policy.kind}/${policy.name}`,
    consequence: `This rule will no longer apply: ${localTimes(policyText(policy))}${managedNote(policy)}`,
    button: 'Delete',
    grave: true,
    withoutReason: true,
    send: async (api) =>
      api.change('DELETE', PATHS.policy(policy.kind, policy.name), undefined, await unchanged(api, policy)),
  };
}

function managedNote({ managed_by }: PolicyView): string {
  return managed_by === null
    ? ''
    : ` It is managed by ${managed_by}: change it there too, or the next apply may undo this.`;
}

/** Reads the list, because the browser would log the usual answer for one policy, a 404, as an error. */
async function exists(api: ApiClient, kind: string, name: string, cursor: string | null = null): Promise<boolean> {
  const { items, next_cursor } = await api.get<Page<PolicyView>>(PATHS.policies, { kind, cursor });
  return items.some((one) => one.name === name) || (next_cursor !== null && exists(api, kind, name, next_cursor));
}

/** The ETag of the revision that the user saw, which a list does not include. @throws ApiError 412 if there is a newer one */
async function unchanged(api: ApiClient, seen: PolicyView): Promise<Seen | null> {
  const path = PATHS.policy(seen.kind, seen.name);
  const { id, revision, updated_by } = await api.get<PolicyView>(path);
  if (id !== seen.id || revision !== seen.revision) throw new ApiError(412, `${updated_by} has changed this policy.`);
  return api.seenAt(path);
}
