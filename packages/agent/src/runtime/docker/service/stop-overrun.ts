import { RuntimeError } from '../../contract/runtime-adapter.ts';
import type { ContainerView } from '../api/docker-api.ts';
import { nameOf } from './instances.ts';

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
