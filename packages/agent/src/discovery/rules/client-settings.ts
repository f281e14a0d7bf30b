import { resolve } from 'node:path';
import type { FileRecognition, Recognition, Setting } from '@hoodcloud/contracts/presets/clients/preset';
import { formatOfPath } from '@hoodcloud/domain/config/config-key';
import { ConfigDocument } from '../../config-edits/formats/config-document.ts';
import { type ConfigValue, isList, isMap, Verbatim } from '../../config-edits/formats/config-syntax.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { leadingCommands, optionValues } from '../commands/arguments.ts';
import { type Invocation, plainName } from '../commands/invocation.ts';
import { UNKNOWN } from '../commands/shell-words.ts';
import { type Account, fileOf, type HostFacts, readablePath, type Service } from '../facts/host-facts.ts';

const OFF = /^(|0|false|no|off|null)$/i;

/** Whether a value turns something on. */
export function isOn(value: string | null | undefined): boolean {
  return value !== null && value !== undefined && !OFF.test(value);
}

/** Reads a client's settings from its arguments, environment and config files, by the client's own precedence. */
export class ClientSettings {
  readonly host: HostFacts;
  readonly service: Service;
  readonly client: Recognition;
  readonly invocation: Invocation;
  /** Values of the placeholders. */
  readonly variables: Record<string, string>;
  /** The config files that were read, by name. */
  readonly paths = new Map<string, string>();
  /** Config files that exist and cannot be read, each with the reason. */
  readonly unreadable = new Map<string, string>();
  readonly #keys = new Map<string, string>();

  constructor(host: HostFacts, service: Service, client: Recognition, invocation: Invocation) {
    this.host = host;
    this.service = service;
    this.client = client;
    this.invocation = invocation;
    const program = plainName(invocation.program);
    const command = leadingCommands(invocation.args).find((word) => client.commands?.includes(word)) ?? '';
    this.variables = { program, daemon: program.replace(/d$/, ''), command };
  }

  get account(): Account {
    return this.invocation.process?.account ?? this.service.account;
  }

  /** Some settings cannot be seen, so a default may not be what the client uses. */
  get isIncomplete(): boolean {
    return this.unreadable.size > 0 || this.invocation.args.some((word) => word.startsWith(UNKNOWN));
  }

  /** The value that was set; null if it is set to something unknown, undefined if it is not set. */
  explicit(setting: Setting): string | null | undefined {
    const { options = [], switches = {}, env = [], keys = [], pattern } = setting;
    const { args, env: variables } = this.invocation;
    const layers: ((name: string, isSwitch: boolean) => string | undefined)[] = [
      (name, isSwitch) => {
        const [value] = optionValues(args, name);
        if (isSwitch && value !== undefined) return /^(0|false|no|off)$/i.test(value ?? '') ? 'false' : 'true';
        return value ?? undefined;
      },
      (name) => this.#fromEnvironment(name),
      (name) => this.#fromOptionsFile(name),
    ];
    const [fromArguments = [], fromEnvironment = [], fromFile = []] = layers.map((read) => {
      const states = Object.entries(switches).map(([name, meaning]) => ({ meaning, state: read(name, true) }));
      return [
        ...options.map((name) => read(name, false)),
        ...states.map(({ meaning, state }) => (isOn(state) ? meaning : undefined)),
        ...states.map(({ meaning, state }) => (meaning === 'true' && state !== undefined ? 'false' : undefined)),
      ];
    });
    const value = [
      ...fromArguments,
      ...fromEnvironment,
      ...env.map((name) => variables[name]),
      ...fromFile,
      ...keys.map((key) => this.#keys.get(key.toLowerCase())),
    ]
      .map((one) => (pattern === undefined ? one : one?.slice(0, 4_096).match(pattern)?.[1]))
      .find((one) => one !== undefined && one !== '');
    return value?.includes(UNKNOWN) ? null : value;
  }

  /** The defaults whose placeholders all have values. */
  defaults({ defaults = [] }: Setting): string[] {
    return defaults.flatMap((text) => this.fill(text) ?? []);
  }

  /** The value that the client uses; null if that is unknown. */
  value(setting: Setting): string | null {
    const explicit = this.explicit(setting);
    if (explicit !== undefined) return explicit;
    return this.isIncomplete ? null : (this.defaults(setting)[0] ?? null);
  }

  fill(text: string): string | null {
    const filled = text.replace(/\{(\w+)\}/g, (_, name: string) => this.variables[name] ?? UNKNOWN);
    return filled.includes(UNKNOWN) ? null : filled;
  }

  /** An absolute path as the service sees it; null if its base is unknown. */
  absolute(path: string, base = this.invocation.cwd): string | null {
    const { env, changesUser } = this.invocation;
    const home = changesUser ? UNKNOWN : (env.HOME ?? this.account.home);
    const full = resolve(
      base,
      path.replace(/^(~|\$HOME)(?=\/|$)/, () => home),
    );
    return full.includes(UNKNOWN) ? null : full;
  }

  /** Reads the config files whose paths are known by now. */
  async readFiles(): Promise<void> {
    for (const [name, file] of Object.entries(this.client.files ?? {})) {
      const written = this.explicit(file.path) ?? this.defaults(file.path)[0];
      const base = file.in_data_dir ? (this.variables.data_dir ?? UNKNOWN) : undefined;
      const path = written === undefined || this.paths.has(name) ? null : this.absolute(written, base);
      if (path === null || (await fileOf(this.host, this.service, path))?.kind !== 'data') continue;
      this.paths.set(name, path);
      await this.#readFile(name, path, file);
    }
  }

  async #readFile(name: string, path: string, file: FileRecognition): Promise<void> {
    const readable = readablePath(this.service, path) ?? path;
    const format = file.format ?? formatOfPath(path) ?? 'yaml';
    if (format === 'large-json') {
      for (const key of this.client.chain.name.keys?.filter((one) => one.startsWith(`${name}:`)) ?? []) {
        const value = await this.host.readJsonString(readable, key.slice(name.length + 1), this.account);
        if (value !== null) this.#keys.set(key.toLowerCase(), value);
      }
      return;
    }
    const content = await this.host.read(readable, this.account);
    try {
      if (content === null) this.unreadable.set(path, 'it is too large, or not readable by its user');
      else this.#addKeys(`${name}:`, (await ConfigDocument.parse(path, format, content)).data);
    } catch (error) {
      if (!(error instanceof AgentError)) throw error;
      this.unreadable.set(path, error.cause instanceof Error ? error.cause.message : error.message);
    }
  }

  #addKeys(prefix: string, value: ConfigValue): void {
    const text = (one: ConfigValue): string => (one instanceof Verbatim ? one.source : String(one ?? ''));
    if (!isMap(value)) {
      this.#keys.set(prefix.slice(0, -1).toLowerCase(), isList(value) ? value.map(text).join(',') : text(value));
    } else for (const [key, inner] of Object.entries(value)) this.#addKeys(`${prefix}${key}.`, inner);
  }

  #fromEnvironment(option: string): string | undefined {
    const prefix = this.fill(this.client.env_prefix ?? UNKNOWN);
    if (prefix === null) return undefined;
    const name = `${prefix}${option.replace(/(?<=[a-z])(?=[A-Z])/g, '_')}`.replace(/[.-]/g, '_').toUpperCase();
    return this.invocation.env[name];
  }

  #fromOptionsFile(option: string): string | undefined {
    const { file, section = UNKNOWN } = this.client.options_file ?? {};
    const key = (name: string): string | undefined => this.#keys.get(`${file}:${name}`.toLowerCase());
    return key(`${this.fill(section)}.${option}`) ?? key(option);
  }
}
