import type { RuntimeStatus } from '../contract/runtime-adapter.ts';

/** The status of a component from those of its own unit and of the other units that run its release. */
export function groupStatus(own: RuntimeStatus, others: readonly RuntimeStatus[]): RuntimeStatus {
  const all = [own, ...others];
  const anyHeld = all.some(({ held }) => held);
  const isPartlyStopped = others.some(
    ({ state }) => state === 'stopping' || (own.state === 'stopped' && state !== 'stopped'),
  );
  const state = anyHeld && isPartlyStopped ? 'stopping' : own.state;
  const running = [own, ...others.filter((other) => other.state === 'running')];
  const notOnInstalled = running.find(({ runningChecksum }) => runningChecksum !== own.installedChecksum);
  return {
    ...own,
    state,
    // "Stopped and held" must mean that none can start, and "running and not held" that none is kept from it.
    held: state === 'stopped' ? own.held : anyHeld,
    restarts: all.reduce((sum, { restarts }) => sum + restarts, 0),
    runningChecksum: (notOnInstalled ?? own).runningChecksum,
    crashed: own.crashed === true || (own.wantedRunning && others.some(({ crashed }) => crashed)),
    activating: all.some(({ activating }) => activating),
  };
}
