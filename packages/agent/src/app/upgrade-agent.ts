import type { CommandResult } from '@hoodcloud/contracts/wire/agent-v1';
import type { Logger } from 'pino';
import { componentFor, type SharedByAdapters, sharedByAdapters } from '../components/component-adapters.ts';
import type { AgentConfig } from '../config/agent-config.ts';
import { gatewayFiles } from '../connection/gateway-files.ts';
import { AgentError } from '../errors/agent-error.ts';
import { faultPointFromEnvironment } from '../host/fault-point.ts';
import { lockProcess } from '../host/process-lock.ts';
import { abandonOwnAttempts, Handovers } from '../self-upgrade/handover.ts';
import { agentComponent, upgradingNode } from '../self-upgrade/own-component.ts';
import { DiskRecovery } from '../upgrade/disk-recovery.ts';
import type { Component } from '../upgrade/executor/action.ts';
import { AttemptStore, logQuarantine } from '../upgrade/record/attempt-store.ts';
import { UpgradeHandler } from '../upgrade/upgrade-handler.ts';

/**
 * Performs or resumes the pending upgrade of the agent, and stores the result for whichever agent runs afterwards. It
 * runs in its own unit from a copy of the old agent, so it outlives the old one and does not depend on the new one.
 * Idempotent.
 */
export async function upgradeAgent(host: AgentConfig, log: Logger): Promise<void> {
  const orders = new Handovers(host.state_dir);
  const config = upgradingNode(host, (await orders.order())?.nodeDir);
  const lock = await lockProcess(`self-upgrade ${host.state_dir}`);
  if (lock === null) throw new AgentError('already_running', 'the agent of this host is already being upgraded');
  try {
    const store = await AttemptStore.open(config.state_dir, logQuarantine(log));
    const component = agentUpgradeTarget(config, { ...sharedByAdapters(), gateway: gatewayFiles(config) });
    await carryOut(orders, store, component, log);
  } finally {
    lock.close();
  }
}

/** The agent, as the executor needs it. */
export function agentUpgradeTarget(config: AgentConfig, shared: SharedByAdapters): Component {
  return componentFor(config, agentComponent(config), shared);
}

async function carryOut(orders: Handovers, store: AttemptStore, component: Component, log: Logger): Promise<void> {
  const order = await orders.order();
  if ((await orders.result()) !== null) return;
  if (order !== null && order.installId !== (await orders.installId())) {
    log.warn({ attempt: order.command.upgrade?.attemptId }, 'dropping a request from an earlier installation');
    await abandonOwnAttempts(store, component.binaryName);
    return orders.clear();
  }
  const results = new Map<string, CommandResult>();
  const environment = { store, log, faultPoint: faultPointFromEnvironment(process.env), now: Date.now };
  const handler = new UpgradeHandler(environment, [component], {
    onProgress: () => undefined, // the agent reads it from the record
    onResult: (result) => results.set(result.commandId, result),
  });
  await handler.resume(); // also resumes an attempt whose request file was lost
  await handler.idle();
  if (order === null) return;
  const { command, deadlineAtMs } = order;
  if (!results.has(command.commandId)) {
    await handler.handle({ ...command, expiresInMs: Math.max(0, deadlineAtMs - Date.now()) });
  }
  // The agent cannot finish its own rollback, and the answer needs a writable disk anyway.
  await new DiskRecovery({ environment, handler, component, runsAttempts: true, isStaged: async () => false }).finish();
  const result = results.get(command.commandId);
  if (result === undefined) throw new AgentError('not_settled', 'the agent upgrade has not finished: trying again');
  log.info({ outcome: result.outcome, error: result.errorMessage }, 'agent upgrade finished');
  await orders.answer(result);
}
