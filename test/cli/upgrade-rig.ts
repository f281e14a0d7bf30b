import { createHash } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { runCli } from '@hoodcloud/cli/app/run-cli';
import type { Terminal } from '@hoodcloud/cli/core/cli-context';
import type { CliRun } from '@hoodcloud/cli/testing/cli-run';
import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { GithubServer } from '@hoodcloud/testkit/github-server';
import { insertNode, type NodeRow } from '@hoodcloud/testkit/rows';

export const sha256 = (content: Buffer | string): string => createHash('sha256').update(content).digest('hex');

/** A file with the header of a Linux binary. */
export function elf(label: string, arch: 'amd64' | 'arm64' = 'amd64'): Buffer {
  const header = Buffer.alloc(20);
  header.write('\x7fELF\x02\x01', 'latin1');
  header[18] = arch === 'amd64' ? 62 : 183;
  return Buffer.concat([header, Buffer.from(label)]);
}

/** The API shares this process, and sheds requests after a test has kept the event loop busy. */
async function unlessShed<Answer extends { status: number }>(send: () => Promise<Answer>): Promise<Answer> {
  for (;;) {
    const answer = await send();
    if (answer.status !== 503) return answer;
    await sleep(100);
  }
}

/** Keeps the nodes online however long a test takes. */
const HEARTBEAT = new Date(Date.now() + 3_600_000);

interface ChainOptions {
  /** Fields of the component `cometbft` in the profile. */
  readonly binary?: object;
  readonly runtime?: object;
  readonly nodes?: readonly NodeRow[];
}

/** The API on a real database, a release server, and `hoodctl` between them. */
export class UpgradeRig {
  readonly api: ApiFixture;
  readonly github: GithubServer;
  readonly #url: string;
  #chains = 0;

  private constructor(api: ApiFixture, github: GithubServer, url: string) {
    this.api = api;
    this.github = github;
    this.#url = url;
  }

  static async open(): Promise<UpgradeRig> {
    const api = await ApiFixture.create({ requestsPerMinute: 100_000 });
    return new UpgradeRig(api, await GithubServer.listen(), await api.app.listen({ port: 0, host: '127.0.0.1' }));
  }

  /** A new chain whose releases are in the repository `o/CHAIN`. */
  async chain({ binary = {}, runtime, nodes = [{}] }: ChainOptions = {}): Promise<string> {
    this.#chains += 1;
    const id = `chain-${this.#chains}`;
    const profile = {
      chain_profile_id: id,
      node_types: ['validator', 'full'],
      binaries: [{ name: 'cometbft', releases: { github: `o/${id}` }, ...binary }],
      health: { healthy_expression: 'true', synced_expression: 'true', height_metric: 'height' },
    };
    await this.api.writeConfig(`${id}/profile.yaml`, JSON.stringify(profile));
    if (runtime)
      await this.api.writeConfig(`${id}/runtime.yaml`, JSON.stringify({ runtime: { type: 'process' }, ...runtime }));
    for (const node of nodes)
      await insertNode(this.api.database.db, {
        chain_profile_id: id,
        platform: 'linux/amd64',
        last_heartbeat_at: HEARTBEAT,
        agent_capabilities: ['openpgp'],
        ...node,
      });
    return id;
  }

  /** @param answers what a person types at each question; without them there is no terminal */
  async hoodctl(
    argv: readonly string[],
    answers?: readonly string[],
    onRemark?: (text: string) => void,
  ): Promise<CliRun> {
    const run = { out: '', err: '' };
    const stdin = new PassThrough();
    const left = [...(answers ?? [])];
    const ask = (text: string): void => {
      run.err += text;
      onRemark?.(text);
      if (!/(\[y\/N\]|\?) $/.test(text)) return;
      if (left.length > 0) stdin.write(`${left.shift()}\n`);
      else stdin.end();
    };
    const { apiUrl, origin } = this.github;
    const code = await runCli(argv, {
      env: {
        HOODCLOUD_URL: this.#url,
        HOODCLOUD_API_KEY: this.api.key,
        GITHUB_API_URL: apiUrl,
        HOODCLOUD_MIRROR: origin,
      },
      out: { write: (text) => (run.out += text) },
      err: { write: ask },
      terminal: answers ? ({ stdin, stdout: new PassThrough() } as unknown as Terminal) : null,
      fetch: async (input, init) => {
        if (new URL(String(input)).hostname !== '127.0.0.1') throw new Error(`${input} is outside the test`);
        return unlessShed(() => fetch(input, init));
      },
      now: () => new Date(),
      interrupted: new AbortController().signal,
    });
    return { code, ...run };
  }

  manifests(chain: string): Promise<ManifestView[]> {
    return this.#list(`/chains/${chain}/manifests`);
  }

  rollouts(chain: string): Promise<object[]> {
    return this.#list(`/rollouts?chain_profile_id=${chain}`);
  }

  async #list<Item>(path: string): Promise<Item[]> {
    return (await unlessShed(() => this.api.call<{ items: Item[] }>('GET', path))).body.items;
  }

  async dispose(): Promise<void> {
    await this.github.close();
    await this.api.dispose();
  }
}
