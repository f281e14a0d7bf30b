import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GCProfiler, getHeapStatistics } from 'node:v8';
import { ordinaryHostInputs, overLimitHostInputs } from './host-input-cases.ts';
import { ordinaryInputs, overLimitInputs, type Read, renderer } from './input-cases.ts';

// Usage: node --expose-gc measure-inputs.ts refusals|growth. Prints its results as JSON.

export interface Refusal {
  readonly name: string;
  readonly cpuMs: number;
  /** Of the process so far, with WASM memory. */
  readonly peakRssMb: number;
}

/** Ten times the usual size, relative to the usual size. */
export interface Growth {
  readonly name: string;
  readonly cpu: number;
  readonly heap: number;
}

/** Small inputs take microseconds, so they get more rounds. */
const ROUNDS = { least: 5, most: 100, untilCpuMs: 600 };

interface Cost {
  readonly cpuMs: number;
  readonly heap: number;
}

/** Compiling and other processes only add to a cost. */
function least(costs: readonly Cost[], of: keyof Cost): number {
  const value = Math.min(...costs.map((cost) => cost[of]));
  if (!(value > 0)) throw new Error(`a measurement of ${of} gave ${value}`);
  return value;
}

/** `heap` is what was allocated: the heap's growth, plus what collections freed meanwhile. */
async function costOf(read: Read): Promise<Cost> {
  const collections = new GCProfiler();
  collections.start();
  const [heap, cpu] = [getHeapStatistics().used_heap_size, process.cpuUsage()];
  await read();
  const { user, system } = process.cpuUsage(cpu);
  const grown = getHeapStatistics().used_heap_size - heap;
  const freed = collections
    .stop()
    .statistics.reduce(
      (sum, { beforeGC, afterGC }) => sum + beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize,
      0,
    );
  return { cpuMs: (user + system) / 1000, heap: grown + freed };
}

async function refusals(folder: string): Promise<Refusal[]> {
  const results: Refusal[] = [];
  for (const [name, message, prepare] of [...overLimitHostInputs(folder), ...overLimitInputs(folder)]) {
    const read = await prepare();
    globalThis.gc?.();
    let outcome = 'it was accepted';
    const { cpuMs } = await costOf(async () => {
      try {
        await read();
      } catch (error) {
        outcome = `${error} ${(error as { details?: string[] }).details ?? ''}`;
      }
    });
    if (!outcome.includes(message)) throw new Error(`${name} is not refused with "${message}": ${outcome}`);
    results.push({ name, cpuMs, peakRssMb: process.resourceUsage().maxRSS / 1024 });
  }
  return results;
}

async function growths(folder: string): Promise<Growth[]> {
  const results: Growth[] = [];
  for (const [name, usualSize, ofSize] of [...ordinaryInputs(), ...ordinaryHostInputs(folder)]) {
    const [usual, large] = [ofSize(usualSize), ofSize(usualSize * 10)];
    const tenUsual = async () => {
      for (let time = 0; time < 10; time += 1) await usual();
    };
    globalThis.gc?.();
    const [ofTenUsual, ofLarge]: [Cost[], Cost[]] = [[], []];
    const spentMs = () => [...ofTenUsual, ...ofLarge].reduce((sum, { cpuMs }) => sum + cpuMs, 0);
    while (ofLarge.length < ROUNDS.least || (ofLarge.length < ROUNDS.most && spentMs() < ROUNDS.untilCpuMs)) {
      ofTenUsual.push(await costOf(tenUsual));
      ofLarge.push(await costOf(large));
    }
    const growth = (of: keyof Cost) => (10 * least(ofLarge, of)) / least(ofTenUsual, of);
    results.push({ name, cpu: growth('cpuMs'), heap: growth('heap') });
  }
  return results;
}

const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-inputs-'));
try {
  console.log(JSON.stringify(process.argv[2] === 'refusals' ? await refusals(folder) : await growths(folder)));
} finally {
  await renderer.close();
  rmSync(folder, { recursive: true });
}
