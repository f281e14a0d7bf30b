import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import type { GovernanceQuery, GovernanceReport } from '@hoodcloud/contracts/wire/agent-v1';
import {
  ProposalRequestSchema,
  type ProposalsRequest_PageSchema,
  ProposalsRequestSchema,
  ProposalsResponseSchema,
} from '@hoodcloud/contracts/wire/sdk-v1';
import { MAX_OPEN_PROPOSALS } from '@hoodcloud/domain/governance/governance-state';
import { type DecodedProposal, decoded, decodeProposal } from './decode-proposal.ts';
import { NodeFailure, type SdkNode } from './sdk-node.ts';

export type ProposalPage =
  | { readonly kind: 'page'; readonly proposals: readonly DecodedProposal[]; readonly hasNext: boolean }
  | { readonly kind: 'unknown' | 'not_found' | 'failed'; readonly message: string };

/**
 * A node's proposals, from gov v1 or else v1beta1. It never filters by status: the node would decode every proposal
 * of the chain for that, and consensus waits while a query runs. Each method throws NodeFailure.
 */
class GovModule {
  /** How many requests were sent. */
  requests = 0;
  readonly #node: SdkNode;
  #version: 'v1' | 'v1beta1' = 'v1';

  constructor(node: SdkNode) {
    this.#node = node;
  }

  newest(): Promise<ProposalPage> {
    return this.#list({ limit: 1n, reverse: true });
  }

  /** Proposals in ascending order. A page's key is the number of its first proposal, which need not exist. */
  from(id: bigint, limit: number): Promise<ProposalPage> {
    const key = Buffer.alloc(8);
    key.writeBigUInt64BE(BigInt.asUintN(64, id));
    return this.#list({ key, limit: BigInt(limit) });
  }

  one(proposalId: bigint): Promise<ProposalPage> {
    return this.#ask('Proposal', toBinary(ProposalRequestSchema, create(ProposalRequestSchema, { proposalId })));
  }

  #list(pagination: MessageInitShape<typeof ProposalsRequest_PageSchema>): Promise<ProposalPage> {
    return this.#ask('Proposals', toBinary(ProposalsRequestSchema, create(ProposalsRequestSchema, { pagination })));
  }

  async #ask(method: 'Proposal' | 'Proposals', request: Uint8Array): Promise<ProposalPage> {
    this.requests += 1;
    const answer = await this.#node.query(`/cosmos.gov.${this.#version}.Query/${method}`, request);
    if (answer.kind === 'unknown' && this.#version === 'v1') {
      this.#version = 'v1beta1';
      return this.#ask(method, request);
    }
    if (answer.kind !== 'value') return answer;
    const response = decoded(ProposalsResponseSchema, answer.value);
    const proposals = response?.proposals.flatMap((bytes) => decodeProposal(bytes) ?? []);
    if (!response || proposals?.length !== response.proposals.length) {
      return { kind: 'failed', message: 'a proposal cannot be decoded' };
    }
    return { kind: 'page', proposals, hasNext: (response.pagination?.nextKey.length ?? 0) > 0 };
  }
}

/** How many numbers a first scan goes back. Older proposals were decided long ago. */
const FIRST_SCAN = 200n;
/** Small, because a proposal may hold a whole contract. */
const PAGE = 10;
/** The limits of one scan. The next one continues where it stopped. */
const LIMITS = { proposals: 100, requests: 100, ms: 15_000 } as const;

export type ProposalReading = Pick<
  GovernanceReport,
  'proposals' | 'removedProposals' | 'lastProposal' | 'moreProposals' | 'proposalsError'
>;

/** Reads the open proposals again, and then those that are new. A failure is part of the result. */
export async function scanProposals(node: SdkNode, query: GovernanceQuery): Promise<ProposalReading> {
  const scan = new ProposalScan(new GovModule(node), query.lastProposal);
  try {
    await scan.readAgain(query.openProposals.slice(0, MAX_OPEN_PROPOSALS));
    await scan.readNew();
  } catch (error) {
    if (!(error instanceof NodeFailure)) throw error;
    scan.reading.proposalsError = error.message;
  }
  return scan.reading;
}

class ProposalScan {
  readonly reading: ProposalReading;
  readonly #gov: GovModule;
  readonly #deadline = performance.now() + LIMITS.ms;
  #seen = 0;

  constructor(gov: GovModule, lastProposal: bigint | undefined) {
    this.#gov = gov;
    this.reading = { proposals: [], removedProposals: [], lastProposal, moreProposals: false, proposalsError: '' };
  }

  async readAgain(ids: readonly bigint[]): Promise<void> {
    for (const id of ids) {
      if (this.#isSpent) throw new NodeFailure('the node answers too slowly');
      const page = await this.#gov.one(id);
      if (page.kind === 'not_found') this.reading.removedProposals.push(id);
      else if (page.kind === 'page') this.reading.proposals.push(...page.proposals.flatMap((one) => one.upgrade ?? []));
      else this.reading.proposalsError ||= `proposal ${id}: ${page.message}`;
    }
  }

  async readNew(): Promise<void> {
    if (this.reading.lastProposal === undefined) {
      const newest = await this.#newest();
      this.reading.lastProposal = newest > FIRST_SCAN ? newest - FIRST_SCAN : 0n;
    }
    const first = this.reading.lastProposal + 1n;
    let next = first;
    let pageError = '';
    while (!this.#isSpent) {
      const page = await this.#gov.from(next, PAGE);
      // Some chains govern by contracts.
      if (page.kind === 'unknown') return;
      if (page.kind === 'page') {
        const fresh = page.proposals.filter(({ id }) => id >= next).slice(0, PAGE);
        next = (this.#take(fresh) ?? next - 1n) + 1n;
        if (!page.hasNext || fresh.length === 0) return;
      } else {
        pageError = page.message;
        next = await this.#stepFrom(next);
      }
    }
    // Numbers that gave no proposal may be passed only if a later one exists; otherwise they are yet to be used.
    const newest = await this.#newest();
    const passed = newest < next ? newest : next - 1n;
    if (passed > this.reading.lastProposal) this.reading.lastProposal = passed;
    this.reading.moreProposals = this.reading.lastProposal >= first;
    if (!this.reading.moreProposals) this.reading.proposalsError ||= pageError || 'the node answers too slowly';
  }

  /** Reads a page's proposals singly, because one of them is undecodable or they are too large together. */
  async #stepFrom(start: bigint): Promise<bigint> {
    let id = start;
    for (; id < start + BigInt(PAGE) && !this.#isSpent; id += 1n) {
      const page = await this.#gov.one(id);
      if (page.kind === 'page') this.#take(page.proposals.filter((one) => one.id === id));
      else if (page.kind !== 'not_found') {
        this.reading.proposalsError ||= `proposal ${id}: ${page.message}`;
        return id + 1n;
      }
    }
    return id;
  }

  /** @returns 0 if there is none, or it cannot be read */
  async #newest(): Promise<bigint> {
    const page = await this.#gov.newest();
    return (page.kind === 'page' && page.proposals[0]?.id) || 0n;
  }

  /** @returns the number of the last one */
  #take(proposals: readonly DecodedProposal[]): bigint | undefined {
    this.#seen += proposals.length;
    this.reading.proposals.push(...proposals.flatMap(({ upgrade }) => upgrade ?? []));
    const last = proposals.at(-1)?.id;
    if (last !== undefined) this.reading.lastProposal = last;
    return last;
  }

  get #isSpent(): boolean {
    return (
      this.#seen >= LIMITS.proposals || this.#gov.requests >= LIMITS.requests || performance.now() > this.#deadline
    );
  }
}
