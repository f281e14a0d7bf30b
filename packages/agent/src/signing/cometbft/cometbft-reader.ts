import type { Probe } from '@hoodcloud/contracts/wire/agent-v1';
import { MAX_LAG_MS } from '@hoodcloud/domain/health/lag';
import { asRecord, asText, heightOf } from '@hoodcloud/domain/release/import/announcement';
import { type Approach, approachAfter } from '@hoodcloud/domain/signing/closing-in';
import { MARKS, TURNS_KEPT } from '@hoodcloud/domain/signing/turns';
import { describeError } from '../../errors/agent-error.ts';
import { type CallResult, NodeFailure, SdkNode } from '../../governance/sdk-node.ts';
import type { Endpoint } from '../../probes/json-request.ts';
import type { RunningProcess, SigningReader, SigningReading, SigningSource, TurnLog } from '../signing-reader.ts';
import { CommitMarks } from './commit-marks.ts';
import { isLocalKey, liveKeySource, readKeyFile } from './local-key.ts';
import { validatorAddresses } from './rival-keys.ts';
import { SlashingState } from './slashing-state.ts';
import { VotingPower } from './voting-power.ts';

/** How many blocks are read back when the agent starts. */
const BACKFILL = 20;
/** How long an endpoint that may be of another kind is left alone after an answer that is not CometBFT's. */
const RECOGNISE_AGAIN_MS = 60_000;

export interface Status {
  readonly network: string;
  /** Empty on a fork whose full nodes have no key. */
  readonly address: string;
  readonly hasPower: boolean;
  readonly catchingUp: boolean;
  readonly earliest: number;
  readonly latest: number;
  readonly blockTimeMs: number;
}

/** What is kept for one key in one process. */
interface Validator {
  readonly process: RunningProcess;
  readonly address: string;
  readonly network: string;
  readonly commits: CommitMarks;
  readonly slashing: SlashingState;
  readonly power: VotingPower;
  readonly isLocal: Promise<boolean | null>;
  approach: Approach | null;
  /** Empty if there is none; absent until that is known. */
  ignoredKey?: string | undefined;
}

/**
 * An `abci_info` probe shows that a node runs CometBFT. With a `status` probe, which other chains have too, or an `rpc`
 * endpoint that no probe uses, the node's answer decides.
 */
export function cometbftEndpoint({ component, probes }: SigningSource): Endpoint | null {
  const probeOf = (name: string): Probe | undefined => probes.find((probe) => asks(probe, name));
  // NEAR has a `status` too.
  if (probeOf('network_info')) return null;
  const probe = probeOf('abci_info') ?? probeOf('status') ?? probeOf('net_info');
  if (probe === undefined && probes.some(({ endpoint }) => endpoint === 'rpc')) return null;
  return component.probes.endpoint(probe?.endpoint ?? 'rpc');
}

export function cometbftReader(source: SigningSource): SigningReader | null {
  const endpoint = cometbftEndpoint(source);
  const isCertain = source.probes.some((probe) => asks(probe, 'abci_info'));
  return endpoint && new CometbftReader(endpoint, source.component.dataDir, isCertain);
}

function asks({ method, path }: Probe, name: string): boolean {
  return method === name || path === `/${name}`;
}

class CometbftReader implements SigningReader {
  unit: 'block' | null;
  readonly #node: SdkNode;
  readonly #dataDir: string | undefined;
  #validator: Validator | null = null;
  #backfill = BACKFILL;
  #leftAloneUntil = 0;
  /** The least age that a newest block has had. It includes the error of the host's clock. */
  #leastAgeMs = Number.POSITIVE_INFINITY;

  constructor(endpoint: Endpoint, dataDir: string | undefined, isCertain: boolean) {
    this.unit = isCertain ? 'block' : null;
    this.#node = new SdkNode(endpoint);
    this.#dataDir = dataDir;
  }

  async read(process: RunningProcess, turns: TurnLog): Promise<SigningReading> {
    if (performance.now() < this.#leftAloneUntil) return {};
    const status = statusOf(await this.#node.call('status', {}));
    if (typeof status === 'string') {
      if (this.unit === null) this.#leftAloneUntil = performance.now() + RECOGNISE_AGAIN_MS;
      throw new NodeFailure(status);
    }
    this.unit = 'block';
    const { network, address, latest } = status;
    const validator = this.#validatorOf(process, status, turns);
    const isLocal = await validator.isLocal;
    const identity = {
      network,
      keys: { identity: address, count: address === '' ? 0 : 1 },
      ...(isLocal !== null && { localKeys: isLocal ? [address] : [] }),
    };
    // Its validator set and its application's state are those of the past.
    if (status.catchingUp) return { ...identity, ...this.#headDelay(Date.now() - status.blockTimeMs) };
    const at = Date.now();
    validator.approach = approachAfter(validator.approach, { at, height: latest, blockTimeMs: status.blockTimeMs });
    const failed = (error: unknown): SigningReading => ({ error: describeError(error).message });
    const unread = await this.#recordTurns(validator, status, turns).then(() => null, failed);
    const missedAt = turns.turns.lastIndexOf(MARKS.missed);
    const lastMiss = missedAt === -1 ? 0 : turns.lastTurn - turns.turns.length + 1 + missedAt;
    const standing = await validator.slashing
      .read({ ...status, lastMiss })
      // Voting power shows that it is active, so only the number of missable blocks is lost.
      .catch((error): SigningReading => (status.hasPower ? { standing: 'active' } : failed(error)));
    const power = await validator.power.read(status);
    if (isLocal === false && !status.hasPower) validator.ignoredKey ??= await this.#stakedKeyInFile(process, address);
    const isClosingIn = at < validator.approach.closingUntil && turns.turns.endsWith(MARKS.missed);
    return {
      ...identity,
      ...(power && { power }),
      ...(validator.ignoredKey && { ignoredKey: validator.ignoredKey }),
      ...this.#headDelay(at - status.blockTimeMs),
      ...(!isClosingIn && { currentTurn: latest + 1 }),
      ...standing,
      ...unread,
    };
  }

  /** A standby that has taken over on a release which loses keys has never signed, so nothing else shows its loss. */
  async #stakedKeyInFile({ pid }: RunningProcess, loaded: string): Promise<Validator['ignoredKey']> {
    const source = await liveKeySource(pid, this.#dataDir);
    const file = source && (await readKeyFile(source));
    if (file === null || file === 'remote' || file.address === loaded) return '';
    const staked = await validatorAddresses(this.#node).catch(() => undefined);
    return staked && (staked.includes(file.address) ? file.address : '');
  }

  #headDelay(ageMs: number): SigningReading {
    if (ageMs < this.#leastAgeMs) this.#leastAgeMs = ageMs;
    const delayMs = ageMs - Math.max(0, this.#leastAgeMs);
    return delayMs > MAX_LAG_MS ? { headDelaySeconds: Math.min(Math.round(delayMs / 1000), 2 ** 32 - 1) } : {};
  }

  #validatorOf(process: RunningProcess, { address, network }: Status, turns: TurnLog): Validator {
    const last = this.#validator;
    const isSameKey = last?.address === address && last.network === network;
    if (isSameKey && last.process === process) return last;
    if (!isSameKey) {
      turns.clear();
      // A key that comes back with a rollback has missed blocks meanwhile.
      if (last !== null) this.#backfill = TURNS_KEPT;
    }
    this.#validator = {
      process,
      address,
      network,
      power: new VotingPower(this.#node),
      commits: new CommitMarks(this.#node, address),
      slashing: new SlashingState(this.#node, address),
      isLocal: isLocalKey(address, process.pid, this.#dataDir),
      approach: null,
    };
    return this.#validator;
  }

  async #recordTurns(validator: Validator, { hasPower, earliest, latest }: Status, turns: TurnLog): Promise<void> {
    // The newest commit is the node's own view, and can lack a vote that the next block will include.
    const last = latest - 1;
    // The chain was wound back, and old signatures must not pass for new ones.
    if (turns.lastTurn > latest) turns.clear();
    if (!hasPower && turns.turns === '') return;
    const next = turns.turns === '' ? latest - this.#backfill : turns.lastTurn + 1;
    const first = Math.max(next, latest - TURNS_KEPT, earliest);
    if (!hasPower && turns.turns.endsWith(MARKS.notDue)) {
      for (let height = first; height <= last; height++) turns.record(height, MARKS.notDue);
      return;
    }
    for await (const [height, mark] of validator.commits.between(first, last)) {
      if (validator !== this.#validator) return;
      turns.record(height, mark);
    }
  }
}

/** @returns the status, or why there is none */
export function statusOf(result: CallResult): Status | string {
  if (typeof result === 'string') return result;
  const [sync, own] = [asRecord(result.sync_info), asRecord(result.validator_info)];
  const network = asText(asRecord(result.node_info)?.network);
  if (network === null || typeof sync?.catching_up !== 'boolean') return 'status is not that of a CometBFT node';
  const address = /^[0-9A-F]{40}$/.exec(asText(own?.address) ?? '')?.[0] ?? '';
  const hasPower = Number(own?.voting_power) > 0;
  if (hasPower && address === '') return "status does not give the validator's address";
  return {
    network: network.slice(0, 100),
    address,
    hasPower,
    catchingUp: sync.catching_up,
    earliest: heightOf(sync.earliest_block_height) ?? 1,
    latest: heightOf(sync.latest_block_height) ?? 0,
    blockTimeMs: Date.parse(asText(sync.latest_block_time) ?? ''),
  };
}
