import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { median } from '../figures.ts';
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

const ROUNDS = 7;

async function costOf(read: Read): Promise<{ cpuMs: number; heap: number }> {
  globalThis.gc?.();
  const [heap, cpu] = [process.memoryUsage().heapUsed, process.cpuUsage()];
  await read();
  const { user, system } = process.cpuUsage(cpu);
  return { cpuMs: (user + system) / 1000, heap: process.memoryUsage().heapUsed - heap };
}

async function refusals(folder: string): Promise<Refusal[]> {
  const results: Refusal[] = [];
  for (const [name, message, prepare] of overLimitInputs(folder)) {
    const read = await prepare();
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
    for (let round = 0; round < ROUNDS; round += 1) await large(); // until the code is compiled
    const pairs = [];
    for (let round = 0; round < ROUNDS; round += 1) pairs.push([await costOf(usual), await costOf(large)] as const);
    const cpu = median(pairs.map(([one, ten]) => ten.cpuMs / one.cpuMs));
    results.push({ name, cpu, heap: median(pairs.map(([one, ten]) => ten.heap / one.heap)) });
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
