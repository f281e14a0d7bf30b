import { type Document, isAlias, isMap, isNode, isScalar, isSeq, parseDocument, stringify } from 'yaml';
import { type AgentConfig, parseAgentConfig } from '../config/agent-config.ts';
import { DEFAULT_NODE } from '../config/node-fields.ts';
import type { ComponentEntry } from '../discovery/rules/findings.ts';
import { AgentError } from '../errors/agent-error.ts';
import type { FieldEdit } from './host-change.ts';

type Path = FieldEdit[0];

/** Every value is read as text, so that a password such as 007 is written back as it was. */
const AS_TEXT = { schema: 'failsafe' } as const;

/** Edits the text of agent.yaml in memory. Comments and all other fields are kept. */
export class ConfigDraft {
  readonly #file: string;
  readonly #document: Document;
  #isChanged = false;

  constructor(file: string, text: string) {
    this.#file = file;
    this.#document = parseDocument(text, AS_TEXT);
  }

  get isChanged(): boolean {
    return this.#isChanged;
  }

  /** No node is left, which agent.yaml cannot express. */
  get isEmpty(): boolean {
    return this.#lengthOf(['components']) + this.#lengthOf(['nodes']) === 0;
  }

  get text(): string {
    return this.#document.toString({ lineWidth: 0 });
  }

  /** @throws AgentError `invalid_config` */
  config(): AgentConfig {
    return parseAgentConfig(`${this.#file} (with the changes, which were not saved)`, this.text);
  }

  editComponent(node: string, component: string, edits: readonly FieldEdit[]): void {
    const at = this.#componentPath(node, component);
    for (const [path, value] of edits) this.#set([...at, ...path], value);
  }

  addComponent(node: string, entry: ComponentEntry): void {
    this.#set([...this.#nodePath(node), 'components', -1], entry);
  }

  /** A component as it is written, for `addComponent`. */
  entryOf(node: string, component: string): ComponentEntry {
    const path = this.#componentPath(node, component);
    const entry = this.#document.getIn(path);
    if (!isMap(entry)) throw this.#shared(path);
    return entry.toJS(this.#document);
  }

  removeComponent(node: string, component: string): void {
    this.#set(this.#componentPath(node, component), undefined);
  }

  addNode(name: string, components: readonly ComponentEntry[]): void {
    this.#set(['nodes', -1], { name, components });
  }

  removeNode(node: string): void {
    const at = this.#nodePath(node);
    for (const path of at.length === 0 ? [['components'], ['readiness']] : [at]) this.#set(path, undefined);
    if (this.#lengthOf(['nodes']) === 0) this.#set(['nodes'], undefined);
  }

  #nodePath(node: string): Path {
    return node === DEFAULT_NODE && this.#lengthOf(['components']) > 0 ? [] : this.#find(['nodes'], 'name', node);
  }

  #componentPath(node: string, component: string): Path {
    return this.#find([...this.#nodePath(node), 'components'], 'binary_name', component);
  }

  #find(list: Path, key: string, value: string): Path {
    for (let index = 0; index < this.#lengthOf(list); index++) {
      if (this.#document.getIn([...list, index, key]) === value) return [...list, index];
    }
    throw this.#shared(list);
  }

  #lengthOf(path: Path): number {
    const list = this.#document.getIn(path);
    return isSeq(list) ? list.items.length : 0;
  }

  #set(wanted: Path, value: unknown): void {
    const document = this.#document;
    const path = wanted.map((key, at) => (key === -1 ? this.#lengthOf(wanted.slice(0, at)) : key));
    for (let length = 1; length <= path.length; length++) {
      const node = document.getIn(path.slice(0, length), true);
      if (isAlias(node) || (isNode(node) && node.anchor)) throw this.#shared(path);
      // A key without a value, such as a bare `nodes:`.
      if (length < path.length && isScalar(node)) document.deleteIn(path.slice(0, length));
    }
    const old = document.getIn(path, true);
    this.#isChanged = true;
    if (value === undefined) {
      if (old !== undefined) document.deleteIn(path);
      return;
    }
    const { contents } = parseDocument(stringify(value, { aliasDuplicateObjects: false }), AS_TEXT);
    if (contents !== null && isNode(old) && old.comment) contents.comment = old.comment;
    document.setIn(path, contents);
  }

  #shared(path: Path): AgentError {
    return new AgentError(
      'invalid_config',
      `${this.#file}: ${path.join('.')} uses a YAML anchor, so changing it could change other fields: edit it by hand`,
    );
  }
}
