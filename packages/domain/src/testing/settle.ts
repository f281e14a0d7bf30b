import type { RolloutDecision } from '../rollout/snapshot/rollout-decision.ts';
import { checkDecision, checkFirstStep, checkWorld } from './rollout-invariants.ts';
import type { RolloutWorld } from './rollout-world.ts';
import { aChain } from './snapshot-builder.ts';

/** More decisions than a rollout needs to finish, unless it loops. */
const MOST_ANSWERS_PER_NODE = 40;
/** More consecutive turns without a node changing than can occur, unless the rollout is stuck. */
const MOST_IDLE_TURNS = 50;

/** Makes a decision, checks it and applies it. */
export function askAndObey(world: RolloutWorld): RolloutDecision {
  world.prepare();
  const decision = world.ask();
  world.coverage.answer(decision.kind === 'finish' ? `answer: finish ${decision.status}` : `answer: ${decision.kind}`);
  checkDecision(world, decision);
  world.obey(decision);
  return decision;
}

/** Child workflows take their first step, and running attempts finish. */
export function runAll(world: RolloutWorld, well: boolean): void {
  while (world.children.length > 0) checkFirstStep(world, world.takeFirstStep(world.children.length - 1, false));
  for (const row of world.inFlight()) world.advance(row, well, false);
}

/**
 * One turn in which everything succeeds and an operator provides whatever the rollout waits for.
 * @returns whether the rollout has finished
 * @throws when what it waits for cannot be provided
 */
function settleOnce(world: RolloutWorld): boolean {
  world.now += 1;
  const decision = askAndObey(world);
  checkWorld(world);
  if (decision.kind === 'finish') return true;
  if (decision.kind === 'pause' && !world.order('resume')) throw new Error('the pause cannot be resumed');
  if (decision.kind === 'wait') {
    const approval = decision.reasons.some(({ code }) => code === 'waiting_for_approval');
    if (approval && !world.order('approve_canary'))
      throw new Error('the rollout waits for an approval that cannot be given');
    if (decision.until !== null) world.now = decision.until;
  }
  runAll(world, true);
  checkWorld(world);
  return false;
}

/** Makes the hosts and the chain healthy, and starts the rollout if it has not started. */
export function allIsWell(world: RolloutWorld): void {
  world.chain = aChain();
  for (const { nodeId } of world.rows) world.setNode(nodeId);
  world.order('start');
}

/**
 * Runs the rollout until it finishes.
 * @param known called with each world on the way; true when that world is known to finish
 * @throws when the rollout is stuck or loops
 */
export function settle(world: RolloutWorld, known: (world: RolloutWorld) => boolean = () => false): void {
  allIsWell(world);
  const most = MOST_ANSWERS_PER_NODE * (world.rows.length + 5);
  let idle = 0;
  for (let asked = 0; asked < most && idle < MOST_IDLE_TURNS; asked += 1) {
    const before = [...world.rows];
    if (known(world) || settleOnce(world)) return;
    const moved = world.rows.some((row, index) => row !== before[index]);
    idle = moved ? 0 : idle + 1;
  }
  throw new Error('the rollout came to no end');
}
