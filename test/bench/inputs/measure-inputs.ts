import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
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

const ROUNDS = 9;

interface Cost {
  readonly cpuMs: number;
  readonly heap: number;
}

/** Compiling and other processes only add to a cost. A round in which the heap shrank had a collection. */
function least(costs: readonly Cost[], of: keyof Cost): number {
  return Math.min(...costs.filter(({ heap }) => heap > 0).map((cost) => cost[of]));
}

async function costOf(read: Read): Promise<Cost> {
  const [heap, cpu] = [process.memoryUsage().heapUsed, process.cpuUsage()];
  await read();
  const { user, system } = process.cpuUsage(cpu);
  return { cpuMs: (user + system) / 1000, heap: process.memoryUsage().heapUsed - heap };
}

async function refusals(folder: string): Promise<Refusal[]> {
  const results: Refusal[] = [];
  for (const [name, message, prepare] of overLimitInputs(folder)) {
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

async function growths(): Promise<Growth[]> {
  const results: Growth[] = [];
  for (const [name, usualSize, ofSize] of ordinaryInputs()) {
    const [usual, large] = [ofSize(usualSize), ofSize(usualSize * 10)];
    const tenUsual = async () => {
      for (let time = 0; time < 10; time += 1) await usual();
    };
    globalThis.gc?.();
    const [ofTenUsual, ofLarge]: [Cost[], Cost[]] = [[], []];
    for (let round = 0; round < ROUNDS; round += 1) {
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
  console.log(JSON.stringify(process.argv[2] === 'refusals' ? await refusals(folder) : await growths()));
} finally {
  await renderer.close();
  rmSync(folder, { recursive: true });
}
