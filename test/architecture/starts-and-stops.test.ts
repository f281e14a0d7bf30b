import { readFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { isTest } from './import-rules.ts';
import { sourceFiles } from './read-imports.ts';

const SOURCE = resolve(import.meta.dirname, '../../packages/agent/src');
/** Whatever its receiver is called, so that an alias hides nothing. A hold counts, because ending one can start a node. */
const METHOD =
  /[\w)\]]*\??\.(?:start|stop|restart|shutDown|hold|release|requestStart|queueStart|stopIfStarted)(?=\(|\?\.\(|\.(?:bind|call|apply)\b)/g;
const COMMAND = /(?:[sS]ystemctl|docker)[^\n]*[[(]'(?:start|stop|restart|kill)'|(?<!function )\bsendSignal(?=\()/g;

const PROCEDURES = {
  'lifecycle/start-service.ts': ['runtime.start'],
  'lifecycle/stop-service.ts': ['runtime.hold', 'runtime.stop', 'sendSignal'],
  'lifecycle/keep-down.ts': ['runtime.release'],
};

/** Methods of the same names on the agent's own service, its loops, disk reserves and load balancers. */
const NOT_NODES = {
  'app/agent.ts': ['router.start'],
  'app/enroll/enroll-host.ts': ['service.restart'],
  'app/enroll/host-files.ts': ['service.stop', 'service.restart'],
  'app/enroll/move-out.ts': ['binary_name).release'],
  'app/enroll/reconnect-host.ts': ['service.restart'],
  'app/enroll/refresh-host.ts': ['service.restart'],
  'app/enroll/replace-agent.ts': ['undefined).restart'],
  'app/membership.ts': ['reserve.release'],
  'app/node-commands.ts': ['runtime.shutDown'], // the supervisor of a node that has been stopped
  'app/run-host.ts': ['watch.start'],
  'host/disk-reserve.ts': ['this.release'],
  'host/run-command.ts': ['sendSignal'], // a command that the agent runs
  'self-upgrade/agent-adapter.ts': ['super.start'],
  'self-upgrade/self-upgrade.ts': ["systemctl.run('start'"],
  'upgrade/attempt/attempt-operations.ts': ['reserve.release'],
  'upgrade/attempt/draining.ts': ['rotation?.hold'],
  'upgrade/disk-recovery.ts': ['component).release'],
  'upgrade/staging/prepared-swaps.ts': ['reserve.release'],
};

const callsIn = (text: string): string[] => [
  ...new Set([...(text.match(METHOD) ?? []), ...(text.match(COMMAND) ?? [])]),
];

it('above the runtime adapters, only the two procedures start or stop a node', () => {
  const found = sourceFiles(SOURCE)
    .filter((path) => !isTest(path) && !relative(SOURCE, path).startsWith('runtime/'))
    .map((path) => [relative(SOURCE, path), callsIn(readFileSync(path, 'utf8'))])
    .filter(([, calls]) => calls.length > 0);
  expect(Object.fromEntries(found)).toEqual({ ...PROCEDURES, ...NOT_NODES });
});

it.each([
  'await params.runtime.start(options)',
  'await adapterFor(config).stop(signal)',
  'const go = node.start.bind(node)',
  "await systemctl.run('start', unit, signal)",
  "await callProgram('docker', ['restart', name])",
  "sendSignal(pid, 'SIGTERM')",
])('notices %s', (line) => {
  expect(callsIn(line)).toHaveLength(1);
});
