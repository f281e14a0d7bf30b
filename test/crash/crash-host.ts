import { existsSync, rmSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { namesInFolder } from '@hoodcloud/agent/host/read-if-there';
import type { AttemptRecord } from '@hoodcloud/agent/upgrade/record/attempt-record';
import { dockerApiOf } from '@hoodcloud/testkit/docker-lab/docker-host';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { snapshotOf } from './host-containers.ts';
import { HostView, type Instance, type Snapshot } from './host-view.ts';
import type { Adapter } from './runtimes.ts';
import { SERVICE } from './small-service.ts';

/** The agent writes this file at its fault point. It is on disk, so it survives a power cut. */
const FAULT_FILE = '/var/lib/fault-reached';
/** The fault point and its delay, which the agent reads at every point. */
const POINT_FILE = '/var/lib/fault-point';
/** Where the agent keeps what it needs between attempts. */
const MEMORY = [`${AGENT_ON_HOST.stateDir}/attempts`, `${SERVICE.dataDir}/.upgrade-backup`];

/** A lab host whose agent can be caught at a point of its work. */
export class CrashHost {
  readonly host: Host;
  readonly #adapter: Adapter;
  #view: HostView | null = null;

  constructor(host: Host, adapter: Adapter) {
    this.host = host;
    this.#adapter = adapter;
  }

  /** The host from outside, in its present boot. */
  async view(): Promise<HostView> {
    if (this.#view === null) {
      const pid = await this.host.pid();
      if (pid === undefined) throw new Error(`${this.host.name} has no power`);
      this.#view = new HostView(pid);
    }
    return this.#view;
  }

  instances(): Promise<Instance[]> {
    return this.view().then((view) => view.instances());
  }

  /** Files and containers. */
  async snapshot(): Promise<Snapshot> {
    return snapshotOf(this.host, await this.view(), this.#adapter);
  }

  async leftovers(): Promise<string[]> {
    return (await this.view()).leftovers();
  }

  /** Call before the agent is installed. */
  async prepareFaults(): Promise<void> {
    await writeFile(join(this.host.root, POINT_FILE), '');
    await this.host.writeFile(
      AGENT_ON_HOST.environment,
      `HOODCLOUD_FAULT=@${POINT_FILE}\nHOODCLOUD_FAULT_FILE=${FAULT_FILE}\n`,
    );
  }

  /** Deletes the agent's attempts, and sets it to freeze at the fault point. */
  async arm(point: string, afterMs: number): Promise<void> {
    const { root } = await this.view();
    for (const folder of MEMORY) {
      for (const name of await namesInFolder(join(root, folder))) {
        if (!name.startsWith('.')) rmSync(join(root, folder, name), { recursive: true, force: true });
      }
    }
    await writeFile(join(root, POINT_FILE), `${point} ${afterMs}`);
    await rm(join(root, FAULT_FILE), { force: true });
  }

  /**
   * The agent's pid once it is frozen at its fault point, otherwise null. The file can be read while the agent still
   * waits for the disk. A SIGCONT sent then would arrive before it stops itself, and it would never resume.
   */
  async agentAtPoint(): Promise<number | null> {
    const view = await this.view();
    const file = join(view.root, FAULT_FILE);
    const line = existsSync(file) ? (await readFile(file, 'utf8')).trim() : '';
    if (line === '') return null;
    const pid = Number(line.split(' ').at(-1));
    return /^State:\s+T/m.test(await view.read(`/proc/${pid}/status`)) ? pid : null;
  }

  async signalAgent(signal: 'KILL' | 'CONT', pid: number): Promise<void> {
    await this.host.sh(`kill -${signal} ${pid}`);
  }

  /** Cuts the power and boots without the agent: what the host does by itself can be seen then. */
  async powerCycleWithoutAgent(): Promise<void> {
    await this.host.kill();
    this.#view = null;
    await writeFile(join(this.host.root, AGENT_ON_HOST.off), '');
    await this.host.boot();
  }

  async startAgent(): Promise<void> {
    await rm(join(this.host.root, AGENT_ON_HOST.off), { force: true });
    await this.host.must('systemctl', 'start', AGENT_ON_HOST.unit);
  }

  /** Whether every operation of the attempt has a result on the agent's disk. */
  async hasSettled(attemptId: string): Promise<boolean> {
    const operations = Object.values((await this.#record(attemptId)).operations);
    return operations.length > 0 && operations.every(({ result }) => result !== null);
  }

  /** The agent records an acknowledgement only after it has answered every copy of the command that it had queued. */
  async hasRecordedAck(attemptId: string): Promise<boolean> {
    return Object.values((await this.#record(attemptId)).operations).every(({ acknowledged }) => acknowledged);
  }

  /** Something keeps the service from starting by itself. */
  async isHeld(): Promise<boolean> {
    if (this.#adapter !== 'docker') return (await this.leftovers()).some((path) => /\/hold(\/|$)/.test(path));
    const engine = await dockerApiOf(this.host);
    const all = await engine.listContainers({ all: true, filters: { name: [`^/${SERVICE.name}`] } });
    const policies = all.map(async ({ Id }) => (await engine.getContainer(Id).inspect()).HostConfig.RestartPolicy);
    // During a swap no container has the exact name, and Docker starts any whose restart policy allows it.
    return (await Promise.all(policies)).every((policy) => policy?.Name === 'no');
  }

  /** Milliseconds that each step of the attempt took. */
  async stepTimes(attemptId: string): Promise<Readonly<Record<string, number>>> {
    const { progress } = await this.#record(attemptId);
    return Object.fromEntries(progress.steps.map((step) => [step.name, step.durationMs]));
  }

  async #record(attemptId: string): Promise<AttemptRecord> {
    return JSON.parse(await (await this.view()).read(`${MEMORY[0]}/${attemptId}.json`));
  }

  /** Seconds since 1970 by the host's clock. */
  async now(): Promise<string> {
    return (Date.now() / 1000).toFixed(6);
  }

  /** How often the service has said in its log that it was asked to stop. */
  async stops(): Promise<number> {
    const said = await readFile(join(this.host.root, SERVICE.log), 'utf8').catch(() => '');
    return said.split('\n').filter((line) => line === SERVICE.askedToStop).length;
  }

  /** The logs of the agent, the service and Docker. */
  async logSince(since: string): Promise<string> {
    await this.host.must('journalctl', '--sync');
    const units = ['-u', AGENT_ON_HOST.unit, '-u', SERVICE.unit, '-u', 'docker.service'];
    const reported = ['journalctl', '--no-pager', '-q', `--since=@${since}`, '-o', 'short-precise', ...units];
    return `${await readFile(join(this.host.root, SERVICE.log), 'utf8')}\n${await this.host.must(...reported)}`;
  }
}
