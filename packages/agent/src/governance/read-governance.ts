import { create, type DescMessage, type MessageShape, toBinary } from '@bufbuild/protobuf';
import {
  type ChainPlan,
  ChainPlanSchema,
  type GovernanceQuery,
  type GovernanceReport,
  GovernanceReportSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import {
  AppliedPlanRequestSchema,
  AppliedPlanResponseSchema,
  CurrentPlanResponseSchema,
  SignalResponseSchema,
} from '@hoodcloud/contracts/wire/sdk-v1';
import type { ComponentProbes } from '../probes/component-probes.ts';
import { chainPlanOf, decoded } from './decode-proposal.ts';
import { scanProposals } from './proposal-scan.ts';
import { NodeFailure, type QueryPath, SdkNode } from './sdk-node.ts';

export interface PlanReading {
  readonly height: bigint;
  readonly plan?: ChainPlan;
  readonly knownPlanApplied?: boolean;
}

const NO_MODULE = 'its application has no upgrade module';

/** Answers the control plane's query from one of the node's components. Never rejects. */
export async function readGovernance(
  query: GovernanceQuery,
  components: readonly { binaryName: string; probes: Pick<ComponentProbes, 'endpoint'> }[],
): Promise<GovernanceReport> {
  const { queryId, binaryName } = query;
  try {
    const endpoint = components.find((one) => one.binaryName === binaryName)?.probes.endpoint(query.endpoint);
    if (!endpoint) throw new NodeFailure(`${binaryName} has no endpoints.${query.endpoint} in agent.yaml`);
    const node = new SdkNode(endpoint);
    const { network, catchingUp, blockTimeMs } = await node.status();
    if (catchingUp) throw new NodeFailure('it is catching up');
    // The plan comes last, so that it reflects every proposal that is reported as passed.
    const proposals = await scanProposals(node, query);
    const plan = await readPlan(node, query.knownPlan);
    const status = { network, blockTimeMs: BigInt(Math.max(0, blockTimeMs)) };
    return create(GovernanceReportSchema, { queryId, ...status, ...proposals, ...plan });
  } catch (error) {
    return create(GovernanceReportSchema, {
      queryId,
      error: error instanceof NodeFailure ? error.message : String(error),
    });
  }
}

/**
 * Reads the scheduled plan, and whether the one that it has replaced was applied.
 * @throws NodeFailure on any doubt, because a missing plan disarms validators
 */
async function readPlan(node: SdkNode, knownPlan: string): Promise<PlanReading> {
  const reading = await scheduledPlan(node);
  if (knownPlan === '' || reading.plan?.name === knownPlan) return reading;
  const request = toBinary(AppliedPlanRequestSchema, create(AppliedPlanRequestSchema, { name: knownPlan }));
  const applied = await ask(node, '/cosmos.upgrade.v1beta1.Query/AppliedPlan', AppliedPlanResponseSchema, request);
  if (applied === null) throw new NodeFailure(NO_MODULE);
  if (applied.height < reading.height) throw new NodeFailure('its height fell between two queries');
  return { ...reading, knownPlanApplied: applied.response.height > 0n };
}

async function scheduledPlan(node: SdkNode): Promise<PlanReading> {
  const current = await ask(node, '/cosmos.upgrade.v1beta1.Query/CurrentPlan', CurrentPlanResponseSchema);
  if (current?.response.plan) return { height: current.height, plan: chainPlanOf(current.response.plan) };
  const signal = await ask(node, '/celestia.signal.v1.Query/GetUpgrade', SignalResponseSchema);
  const { appVersion = 0n, upgradeHeight = 0n } = signal?.response.upgrade ?? {};
  const height = (signal ?? current)?.height;
  if (height === undefined) throw new NodeFailure(NO_MODULE);
  if (upgradeHeight <= 0n) return { height };
  return { height, plan: create(ChainPlanSchema, { appVersion, height: upgradeHeight }) };
}

/** @returns null if the application has no such query */
async function ask<Schema extends DescMessage>(
  node: SdkNode,
  path: QueryPath,
  schema: Schema,
  request?: Uint8Array,
): Promise<{ response: MessageShape<Schema>; height: bigint } | null> {
  const answer = await node.query(path, request);
  if (answer.kind === 'unknown') return null;
  if (answer.kind !== 'value') throw new NodeFailure(answer.message);
  const response = decoded(schema, answer.value);
  if (response === null) throw new NodeFailure(`${path} gave a value that cannot be decoded`);
  return { response, height: BigInt(answer.height) };
}
