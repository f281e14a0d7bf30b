import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { JoinTokenView, NodeView } from '@hoodcloud/contracts/http/nodes';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';

/** A busy machine makes the API shed requests with 503. Those have had no effect, so they are sent again. */
const OVERLOAD = { message: 'The API is overloaded', attempts: 60, pauseMs: 1_000 };

/** What one command line of hoodctl showed. */
export interface CliAnswer {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A command exited unexpectedly. The message includes its output. */
export class HoodctlFailed extends Error {
  constructor(words: readonly string[], { code, stdout, stderr }: CliAnswer) {
    super(`hoodctl ${words.join(' ')} exited with ${code}:\n${stdout}${stderr}`);
  }
}

/** The operator's tool, run as a child process each time. */
export class Hoodctl {
  readonly #command: readonly [string, string];
  readonly #env: NodeJS.ProcessEnv;
  readonly #to: { readonly url: string; readonly apiKey: string };

  constructor(command: readonly [string, string], to: { readonly url: string; readonly apiKey: string }) {
    this.#command = command;
    this.#to = to;
    this.#env = { ...process.env, HOODCLOUD_URL: to.url, HOODCLOUD_API_KEY: to.apiKey, NO_COLOR: '1' };
  }

  /** Runs a command and returns its output, whatever its exit code. */
  async run(...words: string[]): Promise<CliAnswer> {
    for (let attempt = 1; ; attempt += 1) {
      const answer = await this.#spawn(words);
      const shed = answer.code !== 0 && answer.stdout === '' && answer.stderr.includes(OVERLOAD.message);
      if (!shed || attempt === OVERLOAD.attempts) return answer;
      await sleep(OVERLOAD.pauseMs);
    }
  }

  #spawn(words: readonly string[]): Promise<CliAnswer> {
    const [program, script] = this.#command;
    return new Promise((resolve, reject) => {
      const child = spawn(program, [script, ...words], { env: this.#env, stdio: ['ignore', 'pipe', 'pipe'] });
      let stdout = '';
      let stderr = '';
      child.stdout.on('data', (chunk) => (stdout += chunk));
      child.stderr.on('data', (chunk) => (stderr += chunk));
      child.once('error', reject);
      child.once('close', (code) => resolve({ code: code ?? -1, stdout, stderr }));
    });
  }

  /** Runs a command line that must succeed. @throws HoodctlFailed */
  async does(...words: string[]): Promise<string> {
    const answer = await this.run(...words);
    if (answer.code !== 0) throw new HoodctlFailed(words, answer);
    return answer.stdout;
  }

  /** Returns the JSON output, which exit codes 3 (needs an operator) and 1 (failed) also have. @throws HoodctlFailed */
  async asks<Answer>(...words: string[]): Promise<Answer> {
    const answer = await this.run(...words, '--output', 'json');
    if (answer.stdout === '') throw new HoodctlFailed(words, answer);
    return JSON.parse(answer.stdout) as Answer;
  }

  /** Calls the API directly, to avoid a process for every poll. @throws Error with the problem body */
  get<Answer>(path: string): Promise<Answer> {
    return this.#json(path);
  }

  /** A node by its name, from the API. */
  async node(name: string): Promise<NodeView> {
    const found = (await this.get<Page<NodeView>>('/nodes')).items.find((node) => node.name === name);
    if (found === undefined) throw new Error(`there is no node ${name}`);
    return found;
  }

  /** The newest rollout, from the API. */
  async latestRollout(): Promise<RolloutDetail> {
    const [latest] = (await this.get<Page<{ id: string }>>('/rollouts?limit=1')).items;
    if (latest === undefined) throw new Error('there is no rollout');
    return this.get(`/rollouts/${latest.id}`);
  }

  /** Adds a node through the API, for tests that only need one. @returns its join token */
  async register(name: string, chain: string, nodeType: string): Promise<string> {
    const { id } = await this.#json<NodeView>('/nodes', { name, chain_profile_id: chain, node_type: nodeType });
    return (await this.#json<JoinTokenView>(`/nodes/${id}/join-token`, {})).join_token;
  }

  /** Sends a control to the API itself: its HTTP status is what hoodctl turns into an exit code. */
  async post(
    path: string,
  ): Promise<{ readonly status: number; readonly detail: string; readonly reason: string | null }> {
    const response = await this.#request(path, {});
    const { detail = '', details } = (await response.json()) as { detail?: string; details?: { reason?: string } };
    return { status: response.status, detail, reason: details?.reason ?? null };
  }

  async #json<Answer>(path: string, body?: object): Promise<Answer> {
    const response = await this.#request(path, body);
    if (!response.ok) throw new Error(`${path} answers ${response.status}: ${await response.text()}`);
    return (await response.json()) as Answer;
  }

  /** A GET, or a POST if there is a body. */
  async #request(path: string, body?: object): Promise<Response> {
    const headers = { authorization: `Bearer ${this.#to.apiKey}`, ...(body && { 'content-type': 'application/json' }) };
    const init = { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) };
    for (let attempt = 1; ; attempt += 1) {
      const response = await fetch(`${this.#to.url}/api/v1${path}`, init);
      const shed = response.status === 503 && (await response.clone().text()).includes(OVERLOAD.message);
      if (!shed || attempt === OVERLOAD.attempts) return response;
      await sleep(OVERLOAD.pauseMs);
    }
  }
}
