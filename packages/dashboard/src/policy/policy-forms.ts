import type { AutomaticUpgrade } from '@hoodcloud/contracts/http/automatic-upgrade-policy';
import { parseLabels } from '@hoodcloud/contracts/http/order-text';
import type { DisruptionBudget, Freeze, MaintenanceWindow } from '@hoodcloud/contracts/policies/policy-specs';
import type { PolicyScope } from '@hoodcloud/domain/policy/policy-scope';
import { RELEASE_STEPS } from '@hoodcloud/domain/release/find/compare-versions';
import { parseWeeklyWindow, weeklyWindowText } from '@hoodcloud/domain/time/weekly-window';
import { localTime } from '../api/local-time.ts';
import type { Answers, QuestionField } from '../components/question-fields.tsx';

type Spec = Readonly<Record<string, unknown>>;

/** An input, and the part of the policy that it sets. */
interface PolicyField extends Omit<QuestionField, 'initial'> {
  readonly show: (spec: Spec) => string;
  /** @throws Error with a message for the user */
  readonly read: (text: string, spec: Spec) => Spec;
}

export interface PolicyForm {
  readonly noun: string;
  readonly effect: string;
  readonly fields: readonly PolicyField[];
}

function refuse(message: string): never {
  throw new Error(message);
}

const scopeOf = (spec: Spec): PolicyScope => (spec.scope ?? {}) as PolicyScope;

function listField(name: 'chains' | 'node_types', label: string): PolicyField {
  return {
    name,
    label,
    placeholder: 'All; or names, separated by commas',
    optional: true,
    show: (spec) => scopeOf(spec)[name]?.join(', ') ?? '',
    read: (text, spec) => ({
      scope: { ...scopeOf(spec), [name]: text ? text.split(/[\s,]+/).filter(Boolean) : undefined },
    }),
  };
}

const SCOPE_FIELDS: readonly PolicyField[] = [
  listField('chains', 'Chains'),
  listField('node_types', 'Node types'),
  {
    name: 'labels',
    label: 'Labels',
    placeholder: 'Any; or zone=eu|us, tier=1',
    optional: true,
    show: (spec) =>
      Object.entries(scopeOf(spec).labels ?? {})
        .map(([label, values]) => `${label}=${[values].flat().join('|')}`)
        .join(', '),
    read: (text, spec) => ({ scope: { ...scopeOf(spec), labels: text ? labelsOf(text) : undefined } }),
  },
];

function labelsOf(text: string): PolicyScope['labels'] {
  const labels = parseLabels(text) ?? refuse('Labels must have the form zone=eu, tier=1.');
  return Object.fromEntries(
    Object.entries(labels).map(([label, value]) => [label, value.includes('|') ? value.split('|') : value]),
  );
}

function timeField(name: 'from' | 'to', label: string): PolicyField {
  return {
    name,
    label,
    type: 'time',
    show: (spec) =>
      localTime((spec as Freeze)[name])
        .slice(0, 16)
        .replace(' ', 'T'),
    read: (text) => ({ [name]: new Date(text).toISOString() }),
  };
}

const releasesOf = (spec: Spec) => (spec as Partial<AutomaticUpgrade>).releases;

/** The options of its rollouts and the chains that go first are kept as they are; only a file can set them. */
const AUTOMATIC_FIELDS: readonly PolicyField[] = [
  { ...listField('chains', 'Chains'), placeholder: 'Names, separated by commas', optional: false },
  listField('node_types', 'Node types'),
  {
    name: 'forks',
    label: 'Passed upgrade proposals',
    choices: [
      { value: '', label: 'wait for a person' },
      { value: 'stage', label: 'are staged' },
    ],
    show: (spec) => (spec.forks ? 'stage' : ''),
    read: (text) => ({ forks: text ? {} : undefined }),
  },
  {
    name: 'releases',
    label: 'Signed releases',
    choices: [
      { value: '', label: 'wait for a person' },
      ...RELEASE_STEPS.map((value) => ({ value, label: `are rolled out, up to ${value}` })),
    ],
    show: (spec) => releasesOf(spec)?.up_to ?? '',
    read: (up_to, spec) => ({ releases: up_to ? { ...releasesOf(spec), up_to } : undefined }),
  },
  {
    name: 'cooldown',
    label: 'Cooldown of a release',
    placeholder: '24h',
    optional: true,
    show: (spec) => releasesOf(spec)?.cooldown ?? '',
    read: (text, spec) => ({ releases: releasesOf(spec) && { ...releasesOf(spec), cooldown: text || undefined } }),
  },
];

/** The kinds of policy that the dashboard can write. */
export const POLICY_FORMS: Readonly<Record<string, PolicyForm>> = {
  freeze: {
    noun: 'freeze',
    effect: 'No node in its scope starts upgrading during the freeze.',
    fields: [
      {
        name: 'message',
        label: 'Message',
        placeholder: 'Shown on every rollout that waits',
        show: (spec) => (spec as Freeze).reason,
        read: (reason) => ({ reason }),
      },
      timeField('from', 'From, local time'),
      timeField('to', 'Until, local time'),
      ...SCOPE_FIELDS,
    ],
  },
  maintenance_window: {
    noun: 'maintenance window',
    effect: 'Nodes in its scope start upgrading only while the window is open.',
    fields: [
      {
        name: 'window',
        label: 'Open',
        placeholder: 'mon-fri 22:00-04:00 Europe/Berlin',
        show: (spec) => weeklyWindowText({ ...(spec as MaintenanceWindow), min_left_minutes: 0 }),
        read: (text) => ({
          ...(parseWeeklyWindow(text) ??
            refuse('The window must be days, times and a time zone: mon-fri 22:00-04:00 Europe/Berlin.')),
        }),
      },
      ...SCOPE_FIELDS,
    ],
  },
  automatic_upgrade: {
    noun: 'automatic upgrade',
    effect: 'Upgrades in its scope start without a person. Every trust rule, approval and window still applies.',
    fields: AUTOMATIC_FIELDS,
  },
  disruption_budget: {
    noun: 'disruption budget',
    effect: 'Limits how many nodes in its scope are unavailable at once, across all rollouts.',
    fields: [
      {
        name: 'most',
        label: 'Maximum unavailable',
        placeholder: '1, or 25%',
        show: (spec) => String((spec as DisruptionBudget).max_unavailable),
        read: (text) => ({ max_unavailable: /^\d+$/.test(text) ? Number(text) : text }),
      },
      {
        name: 'per',
        label: 'Separately for each value of this label',
        placeholder: 'zone',
        optional: true,
        show: (spec) => (spec as DisruptionBudget).per ?? '',
        read: (text) => ({ per: text || undefined }),
      },
      ...SCOPE_FIELDS,
    ],
  },
};

/**
 * The policy that the answers describe. An unchanged input keeps its part of `before` exactly, since a policy from a
 * file can say more than the input can.
 * @throws Error with a message for the user
 */
export function specOf({ fields }: PolicyForm, answers: Answers, before: Spec | null): Spec {
  let spec = before ?? {};
  for (const { name, show, read } of fields) {
    const text = answers[name] ?? '';
    if (before === null || text !== show(before)) spec = { ...spec, ...read(text.trim(), spec) };
  }
  return spec;
}
