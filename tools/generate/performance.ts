/** Writes docs/performance.md from test/bench/goals.yaml and the results that `npm run bench -- --keep` saved. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parse } from 'yaml';
import { ROOT } from '../bootstrap/paths.mjs';
import { writePage } from './markdown.ts';
import { type Goals, performancePage } from './performance-page.ts';

const RESULTS = join(ROOT, 'test/bench/results');

const results = Object.fromEntries(
  readdirSync(RESULTS)
    .filter((file) => file.endsWith('.json'))
    .map((file) => [basename(file, '.json'), JSON.parse(readFileSync(join(RESULTS, file), 'utf8'))]),
);
const file: Goals = parse(readFileSync(join(ROOT, 'test/bench/goals.yaml'), 'utf8'));

writePage('performance.md', performancePage(file, results));
