import { RuntimeError, type RuntimeStatus } from '../../contract/runtime-adapter.ts';
import { nameOf } from '../api/container-inspect.ts';
import type { ContainerView } from '../api/docker-api.ts';

type Ended = Pick<ContainerView['State'], 'ExitCode' | 'OOMKilled' | 'Error'>;

/**
 * Maps a container's state to the adapter's. Docker reports a stopping container as `running`, so the caller says
 * whether a stop was requested.
 */
export function containerState({ State }: ContainerView, askedToStop: boolean): RuntimeStatus['state'] {
  if (State.Restarting) return 'waiting_restart';
  if (State.Running || State.Paused) return askedToStop ? 'stopping' : 'running';
  return 'stopped';
}

/** Whether the container was created but never started. */
export function neverRan({ State }: ContainerView): boolean {
  return State.Status === 'created' || State.StartedAt.startsWith('0001-');
}

/** The result of the container's own health check; undefined when it has none. */
export function healthCheckOf({ State, Config }: ContainerView): RuntimeStatus['healthCheck'] {
  const status = State.Health?.Status;
  if (status !== 'starting' && status !== 'healthy' && status !== 'unhealthy') return undefined;
  const startPeriodNs = Number(Config.Healthcheck?.StartPeriod ?? 0);
  return { status, startPeriodMs: Math.ceil(startPeriodNs / 1e6) };
}

/** Describes how the last main process exited, for the operator. */
export function describeEnd({ ExitCode, OOMKilled, Error: why }: Ended): string {
  if (why !== '') return `it could not be started: ${why}`;
  if (OOMKilled) return 'it was killed because its memory limit was reached';
  const signal = ExitCode - 128;
  return ExitCode > 128 && signal <= 64 ? `it was killed by signal ${signal}` : `it exited with code ${ExitCode}`;
}

/** The error for a container that is still running at the end of the stop timeout, with what the operator can do. */
export function stopOverrun(view: ContainerView, cause: unknown): RuntimeError {
  const name = nameOf(view);
  const signal = String(view.Config.StopSignal || 'SIGTERM');
  const message = [
    `${name} has not stopped within its timeout and is not killed.`,
    `If "docker logs ${name}" shows it shutting down, wait, and raise budgets.stop_seconds.`,
    `Otherwise its PID 1 (${String(view.Path)}) ignores ${signal}: find the node's process with "docker top ${name}" and stop it with kill.`,
    'Before you retry, make the entrypoint exec the node, or set the stop signal that the node handles.',
  ];
  return new RuntimeError('stop_overrun', message.join(' '), { cause });
}
