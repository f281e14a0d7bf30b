import { absolutePath } from '../../config/fields.ts';
import { AgentError } from '../../errors/agent-error.ts';
import type { Service } from '../facts/host-facts.ts';
import type { Answers, Question } from './findings.ts';

interface Form {
  readonly accepts: (value: string) => boolean;
  readonly expected: string;
}

const PATH: Form = { accepts: (value) => absolutePath.safeParse(value).success, expected: 'an absolute path' };
const URL_OR_NONE: Form = {
  accepts: (value) => value === 'none' || (/^https?:\/\/\S+$/.test(value) && URL.canParse(value)),
  expected: 'an http URL, or none',
};
const ID: Form = {
  accepts: (value) => /^[a-z0-9][a-z0-9-]{0,99}$/.test(value),
  expected: 'lower-case letters, digits and "-"',
};

/** The fields that an answer can set. Those without a form have choices. */
const FIELDS = {
  include: null,
  client: null,
  part_of: null,
  chain: ID,
  type: { ...ID, accepts: (value) => /^[a-z0-9][a-z0-9_-]{0,99}$/.test(value) },
  install_path: PATH,
  data_dir: PATH,
  rpc: URL_OR_NONE,
  beacon: URL_OR_NONE,
  keymanager: URL_OR_NONE,
  metrics: URL_OR_NONE,
  token_file: { accepts: (value) => value === 'none' || PATH.accepts(value), expected: 'an absolute path, or none' },
} as const satisfies Record<string, Form | null>;

export type Field = keyof typeof FIELDS;
type Wording = Omit<Question, 'id' | 'suggestion'> & { readonly suggestion?: string | null | undefined };

/** Holds the operator's answers, and collects the questions that they leave open. */
export class Interview {
  readonly questions: Question[] = [];
  readonly notes: string[] = [];
  readonly #answers: Answers;
  readonly #services: readonly Service[];
  readonly #values = new Map<string, string>();
  readonly #read = new Set<string>();

  /** @throws AgentError `invalid_config` for an unknown field, or an unknown service in `only` */
  constructor(answers: Answers, services: readonly Service[]) {
    this.#answers = answers;
    this.#services = services;
    for (const [id, value] of Object.entries(answers.values ?? {})) {
      const [, name = '', field = ''] = /^(.+):([^:]+)$/s.exec(id) ?? [];
      if (!Object.hasOwn(FIELDS, field)) {
        const fields = Object.keys(FIELDS).join(', ');
        throw new AgentError('invalid_config', `--answer ${id}: expected SERVICE:FIELD=VALUE, with one of ${fields}`);
      }
      // One command line may serve many hosts, so a service that this host lacks is not an error.
      const full = field === 'part_of' && value !== 'none' ? (this.#fullName(value) ?? value) : value;
      if (this.#fullName(name) === null) this.notes.push(`The answer ${id} is unused: there is no service ${name}.`);
      else this.#values.set(`${this.#fullName(name)}:${field}`, full);
    }
    const unknown = answers.only?.find((name) => this.#fullName(name) === null);
    if (unknown !== undefined) throw new AgentError('invalid_config', `--only ${unknown}: no such unit or container`);
  }

  isSkipped(service: Service): boolean {
    const { only = [], skip } = this.#answers;
    if (this.#names(skip, service) || (only.length > 0 && !this.#names(only, service))) return true;
    return this.given(service, 'include') === 'no' || this.given(service, 'client') === 'no';
  }

  /** The operator has said that this service is a node. */
  isChosen(service: Service): boolean {
    return this.#names(this.#answers.only, service) || this.given(service, 'include') === 'yes';
  }

  /** The answer as it was given, valid or not. */
  given(service: Service, field: Field): string | undefined {
    const forAll: Partial<Record<Field, string | undefined>> = {
      chain: this.#answers.chain,
      type: this.#answers.nodeType,
    };
    this.#read.add(`${service.name}:${field}`);
    return this.#values.get(`${service.name}:${field}`) ?? forAll[field];
  }

  /** Notes the answers about a service that no rule has read. */
  noteUnused({ name }: Service): void {
    const unused = [...this.#values.keys()].filter((id) => id.startsWith(`${name}:`) && !this.#read.has(id));
    for (const id of unused) this.notes.push(`The answer ${id} is unused: it does not apply to that service.`);
  }

  /** The operator's answer, or else what was found. If neither is valid, the question is asked and the result is null. */
  settle(service: Service, field: Field, found: string | null, { suggestion, ...wording }: Wording): string | null {
    const given = this.given(service, field);
    const value = given ?? found;
    const form: Form | null = FIELDS[field];
    if (value !== null && (form?.accepts(value) ?? wording.choices?.includes(value))) return value;
    const expected = form?.expected ?? wording.choices?.join(', ');
    const text = given === undefined ? wording.text : `"${given}" is not valid (expected ${expected}). ${wording.text}`;
    this.questions.push({ id: `${service.name}:${field}`, ...wording, text, ...(suggestion ? { suggestion } : {}) });
    return null;
  }

  /** Whether to manage a service about which there is a doubt. */
  confirm(service: Service, doubt: string): boolean {
    const wording = { text: `${service.name} ${doubt} Manage it?`, choices: ['yes', 'no'] };
    return this.settle(service, 'include', this.isChosen(service) ? 'yes' : null, wording) === 'yes';
  }

  /** A node that cannot be managed is never skipped silently. */
  refuse(service: Service, reason: string): void {
    this.questions.push({ id: `${service.name}:include`, text: `${service.name} ${reason}`, choices: ['no'] });
  }

  note(service: Service, text: string): void {
    this.notes.push(`${service.name} ${text}`);
  }

  #names(names: readonly string[] | undefined, service: Service): boolean {
    return names?.some((name) => this.#fullName(name) === service.name) ?? false;
  }

  #fullName(name: string): string | null {
    return [name, `${name}.service`].find((full) => this.#services.some((service) => service.name === full)) ?? null;
  }
}
