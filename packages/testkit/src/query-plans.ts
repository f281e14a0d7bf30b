import { type Database, openDatabase, openPool } from '@hoodcloud/controlplane/db/database';

interface PlanStep {
  readonly 'Actual Loops': number;
  readonly 'Actual Rows': number;
  readonly 'Rows Removed by Filter'?: number;
  readonly 'Index Cond'?: string;
  readonly Plans?: readonly PlanStep[];
}

/** A step is quadratic if it runs this often and handles as many rows or ids each time. */
const MANY = 100;

/** Runs the work and returns those of its statements for which Postgres chose a quadratic plan. */
export async function quadraticStatements(url: string, work: (db: Database) => Promise<unknown>): Promise<string[]> {
  const found: string[] = [];
  const pool = openPool(url, { max: 1, onIdleError: () => undefined });
  const client = await pool.connect();
  client.on('notice', ({ message = '' }) => {
    const explained = JSON.parse(message.slice(message.indexOf('{')));
    if (isQuadratic(explained.Plan)) found.push(explained['Query Text']);
  });
  const settings = ['min_duration = 0', 'analyze = on', 'timing = off', 'format = json', 'level = notice'];
  await client.query(`load 'auto_explain'; ${settings.map((setting) => `set auto_explain.log_${setting};`).join('')}`);
  client.release();
  await work(openDatabase(pool)).finally(() => pool.end());
  return found;
}

function isQuadratic(step: PlanStep): boolean {
  const ids = step['Index Cond']?.split(',').length ?? 0;
  const perLoop = step['Actual Rows'] + (step['Rows Removed by Filter'] ?? 0) + ids;
  return (step['Actual Loops'] >= MANY && perLoop >= MANY) || (step.Plans ?? []).some(isQuadratic);
}
