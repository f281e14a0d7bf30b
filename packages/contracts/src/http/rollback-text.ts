import { hooksText, hostChecksText, namesText } from './plan-text.ts';
import type { ComponentRollbackView } from './rollback-plan.ts';

/** The labelled lines that head a rollback's plan. */
export function rollbackFacts(plan: ComponentRollbackView): (readonly [label: string, text: string])[] {
  const versions = [...new Set(plan.nodes.map(({ to_version }) => to_version ?? 'unknown'))].join(', ');
  const most = Math.min(plan.batch_size, plan.nodes.length);
  if (most === 0) return [['Rollback', `${plan.binary_name} ${plan.from_version}: no node would be changed.`]];
  return [
    ['Rollback', `${plan.binary_name} ${plan.from_version} → ${versions}`],
    ['Order', `${most === 1 ? '1 node' : `${most} nodes`} at a time. Pauses at the first failure.`],
    ['Hooks', hooksText(plan) ?? 'none'],
    ...(plan.host_checks ? [['Hosts', hostChecksText(plan.host_checks)] as const] : []),
    ...(plan.recovery_plan === null ? [] : [['Recovery plan', plan.recovery_plan.trim()] as const]),
  ];
}

/** What happens to the data, once for all nodes that share it, e.g. `val-1, val-2 → v1: The data is kept. …` */
export function dataRiskLines(nodes: ComponentRollbackView['nodes'], mostNames?: number): string[] {
  const names = new Map<string, string[]>();
  for (const { node_name, to_version, message } of nodes) {
    const text = `${to_version ?? 'unknown'}: ${message}`;
    if (!names.has(text)) names.set(text, []);
    names.get(text)?.push(node_name);
  }
  return [...names].map(([text, alike]) => `${namesText(alike, mostNames)} → ${text}`);
}

/** Whether the previous version would start on data that it may not read. */
export function endangersData({ data_risk }: ComponentRollbackView['nodes'][number]): boolean {
  return data_risk === 'unreadable' || data_risk === 'damage';
}
