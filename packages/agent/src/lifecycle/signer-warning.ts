import { shouldRun } from '@hoodcloud/domain/guards/run-intent';
import type { ManagedService, Observed } from './managed-service.ts';

/** What a person on the host must know to keep one signer, and no more than one; null if nothing. */
export function signerWarning(
  { ban, isValidator, parts, restartsUntilMs }: ManagedService,
  { intent, status }: Observed,
): string | null {
  const name = parts.runtime.serviceName();
  if (status.state === 'running' && ban?.holderRuns)
    return `${name} runs, and ${ban.holder} was last seen running with the same validator key. Stop one of them now.`;
  if (status.state === 'running' && ban !== null)
    return `${name} runs, and ${ban.holder} had the same validator key last and was not seen to stop. Make sure now that ${ban.holder} cannot sign, and stop this node if you cannot.`;
  if (status.state === 'stopped' && intent.state === 'restart' && parts.now() < (intent.asksUntilMs ?? 0))
    return `${name} waits for the control plane to confirm that no other node uses its validator key. That takes at most two minutes, and needs the chain's other hosts to report.`;
  if (status.held) return null;
  if (shouldRun(intent)) {
    const needsRestart = isValidator && restartsUntilMs !== undefined && status.state === 'stopped' && status.crashed;
    if (!needsRestart) return null;
    return `${name} has crashed, and the agent restarts it at most three times, if the control plane confirms that its validator key is unused. If it stays down and no other node runs with the key, run \`hoodcloud-agent start-node ${parts.binaryName} --force\`.`;
  }
  if (intent.state === 'duplicate_key' && ban === null)
    return `${intent.detail} is no longer seen with the key. Either it has stopped and nobody signs, or only its agent is silent and it still signs. Check on that host or on the chain. Only if it cannot sign, run \`hoodcloud-agent start-node ${parts.binaryName}\`.`;
  if (intent.state === 'stopped' && isValidator && status.autostart === 'enabled')
    return `${name} is still enabled, so a reboot may start it. Disable it before another node gets its validator key.`;
  return null;
}
