import { readdir, readlink } from 'node:fs/promises';
import { asRecord, asText } from '@hoodcloud/domain/release/import/announcement';
import { NodeFailure, SdkNode } from '../../governance/sdk-node.ts';
import { commandLineOf, threadedProcesses } from '../../host/process-table.ts';
import type { StartCheck } from '../../lifecycle/managed-service.ts';
import type { StateFile } from '../../lifecycle/state-file.ts';
import type { SigningComponent } from '../signing-reader.ts';
import { liveKeySource, readKeyFile } from './local-key.ts';

const REFRESH_MS = 600_000;
const ANSWER_MS = 5_000;
/** Longer than an undo takes to begin. */
const DOUBT_MS = 15_000;
const PAGE = 100;
const MAX_PAGES = 20;

interface KnownKeys {
  readonly validators: readonly string[];
  /** The key that the node last ran with; empty if its remote signer has not shown it. */
  readonly own: string;
  readonly isRemote: boolean;
  /** The validator key that it had or was given before its last start, while its key file stays as that start showed it. */
  readonly before?: { readonly key: string; readonly inFile: string | null } | undefined;
}

/**
 * The keys of the chain's validators, apart from the one that this node runs with. Any other new key is harmless, and
 * some sentries make one at each start.
 */
export class RivalKeys {
  readonly #component: SigningComponent;
  readonly record: StateFile<KnownKeys>;
  #asked = { mainPid: 0, own: '', atMs: 0 };
  /** Until then, a process may come from a start of the agent that has not shown the node's own key. */
  #doubtsUntilMs = 0;

  constructor(component: SigningComponent, stored: StateFile<KnownKeys>) {
    this.#component = component;
    this.record = stored;
  }

  /**
   * @param newKey the key that has come into its file since its start, if any
   * @param own the address that the node has just answered with; without it, the node is asked nothing
   */
  async follow(mainPid: number, newKey: () => Promise<string | null>, own?: string): Promise<void> {
    const asked = this.#asked;
    const isCurrent = own === asked.own && Date.now() < asked.atMs + REFRESH_MS;
    if (mainPid === asked.mainPid && isCurrent) return;
    const live = await this.#liveKey(mainPid);
    if (live === null) return;
    const listed = own === undefined ? null : await this.#validators().catch(() => null);
    // It was started with that file, and yet has another key. It may never have signed with the one in the file.
    const ignoresFile = own !== undefined && own !== live.address && (await newKey()) === null;
    if (performance.now() < this.#doubtsUntilMs) return;
    const known = this.record.read();
    const validators = listed?.sort() ?? known?.validators ?? [];
    const ignored = ignoresFile && validators.find((key) => key === live.address);
    const earlier = known?.before?.inFile === live.address ? known.before : undefined;
    const before = ignored ? { key: ignored, inFile: ignored } : earlier;
    // A release may ignore its key file, so only an answer shows that the lost key is back.
    const presumed = before !== undefined && this.lostKey() !== undefined ? null : live.address;
    await this.record.write({
      validators,
      own: own ?? presumed ?? known?.own ?? '',
      isRemote: live.address === null,
      before,
    });
    if (own !== undefined && listed !== null) this.#asked = { mainPid, own, atMs: Date.now() };
  }

  isStandby(): boolean {
    const { validators = [], own = '' } = this.record.read() ?? {};
    return validators.length > 0 && !validators.includes(own);
  }

  /** The validator key that a release has cost the node. One that its operator took away may be in use anywhere. */
  lostKey(): string | undefined {
    const { before, own } = this.record.read() ?? {};
    return before?.key === own ? undefined : before?.key;
  }

  /** Null if the validators are not known. */
  startCheck(confirmed?: readonly string[]): StartCheck | null {
    const { validators = [], own = '', isRemote, before } = this.record.read() ?? {};
    if (validators.length === 0) return null;
    // The key of a remote signer must not be loaded from a file either.
    const rivals = validators.filter((one) => (isRemote || one !== own) && !confirmed?.includes(one));
    const key = validators.includes(own) && !isRemote ? own : before?.key;
    return async ({ mainPid }) => {
      const live = mainPid === null ? null : await this.#liveKey(mainPid);
      this.#doubtsUntilMs = performance.now() + DOUBT_MS;
      if (live === null) return 'unknown';
      if (live.address !== null && rivals.includes(live.address)) return { pid: live.pid, key: live.address };
      this.#doubtsUntilMs = 0;
      const known = this.record.read();
      if (known && key && !confirmed) await this.record.write({ ...known, before: { key, inFile: live.address } });
      return 'own';
    };
  }

  /** The key file as the node's process sees it. The address is null for a remote signer. */
  async #liveKey(mainPid: number): Promise<{ pid: number; address: string | null } | null> {
    // A script may still add arguments, and has one thread.
    const pid = threadedProcesses(mainPid).findLast((one) => /\0(start|node|run)\0/.test(commandLineOf(one) ?? ''));
    if (pid === undefined) return null;
    const source =
      (await liveKeySource(pid)) ??
      (await liveKeySource(pid, await openHome(pid))) ??
      (await liveKeySource(pid, this.#component.dataDir));
    const file = source && (await readKeyFile(source));
    // A process that has exited meanwhile showed no arguments.
    return file && commandLineOf(pid) ? { pid, address: file === 'remote' ? null : file.address } : null;
  }

  async #validators(): Promise<string[]> {
    const endpoint = this.#component.probes.endpoint('rpc');
    return endpoint === null ? [] : validatorAddresses(new SdkNode(endpoint));
  }
}

/** The addresses of the chain's active validators. @throws NodeFailure, because a part must not pass for the whole */
export async function validatorAddresses(node: SdkNode): Promise<string[]> {
  const addresses: string[] = [];
  for (let page = 1; page <= MAX_PAGES; page++) {
    const query = { page: `${page}`, per_page: `${PAGE}` };
    const result = await node.call('validators', query, AbortSignal.timeout(ANSWER_MS));
    if (typeof result === 'string') throw new NodeFailure(result);
    const listed = Array.isArray(result.validators) ? result.validators : [];
    addresses.push(...listed.flatMap((entry) => asText(asRecord(entry)?.address) ?? []));
    if (!(page * PAGE < Number(result.total))) break;
  }
  return addresses;
}

/** A default home depends on the user. The node opens its databases there first, long before it signs. */
async function openHome(pid: number): Promise<string | undefined> {
  const open = (await readdir(`/proc/${pid}/fd`).catch(() => [])).filter((fd) => Number(fd) < 32);
  const paths = await Promise.all(open.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => '')));
  const [home] = paths.flatMap((path) => /^(.+)\/data\/\w+\.db\//.exec(path)?.[1] ?? []);
  return home && `/proc/${pid}/root${home}`;
}
