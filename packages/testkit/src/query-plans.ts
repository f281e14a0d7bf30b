import { type Database, openDatabase, openPool } from '@hoodcloud/controlplane/db/database';

interface PlanStep {
  readonly 'Node Type': string;
  readonly Alias?: string;
  readonly 'Index Name'?: string;
  readonly 'Actual Loops': number;
  readonly 'Actual Rows': number;
  readonly 'Rows Removed by Filter'?: number;
  readonly 'Index Cond'?: string;
  readonly Plans?: readonly PlanStep[];
}

/** A step is quadratic if it runs this often and handles as many rows or ids each time. */
const MANY = 100;

const EXPLAIN = ['min_duration=0', 'analyze=on', 'timing=off', 'format=json', 'level=notice'];

/** Runs the work and describes each statement for which Postgres chose a quadratic plan. */
export async function quadraticStatements(url: string, work: (db: Database) => Promise<unknown>): Promise<string[]> {
  const found = new Set<string>();
  let explained = 0;
  const settings = ['session_preload_libraries=auto_explain', ...EXPLAIN.map((one) => `auto_explain.log_${one}`)];
  const options = encodeURIComponent(settings.map((setting) => `-c ${setting}`).join(' '));
  const pool = openPool(`${url}${url.includes('?') ? '&' : '?'}options=${options}`, {
    max: 4,
    onIdleError: () => undefined,
  });
  pool.on('connect', (client) =>
    client.on('notice', ({ message = '' }) => {
      if (!message.startsWith('duration:')) return;
      const statement = JSON.parse(message.slice(message.indexOf('{')));
      explained += 1;
      const steps = quadraticSteps(statement.Plan);
      if (steps.length > 0) found.add(`${steps.join('; ')}: ${statement['Query Text'].trim().slice(0, 200)}`);
    }),
  );
  await work(openDatabase(pool)).finally(() => pool.end());
  if (explained === 0) throw new Error('Postgres explained no statement');
  return [...found];
}

function quadraticSteps(step: PlanStep): string[] {
  const ids = step['Index Cond']?.split(',').length ?? 0;
  const perLoop = step['Actual Rows'] + (step['Rows Removed by Filter'] ?? 0) + ids;
  const own = step['Actual Loops'] >= MANY && perLoop >= MANY ? [describe(step)] : [];
  return [...own, ...(step.Plans ?? []).flatMap(quadraticSteps)];
}

function describe({ 'Node Type': type, Alias, 'Index Name': index, Plans = [] }: PlanStep): string {
  return [type, Alias, index, ...Plans.map((below) => `(${describe(below)})`)].filter(Boolean).join(' ');
}
