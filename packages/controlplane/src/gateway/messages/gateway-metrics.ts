import { Counter, Gauge } from 'prom-client';
import { metrics } from '../../telemetry/registry.ts';
import type { ResultFate } from './record-result.ts';

const registers = [metrics];

export const connectedAgents = new Gauge({
  name: 'hoodcloud_gateway_connected_agents',
  help: 'Agents connected to this gateway.',
  registers,
});

const refused = new Counter({
  name: 'hoodcloud_gateway_refused_streams_total',
  help: 'Agent streams that were rejected, or closed because of an invalid message, by gRPC status.',
  labelNames: ['status'],
  registers,
});

const heartbeats = new Counter({
  name: 'hoodcloud_gateway_heartbeats_total',
  help: 'Heartbeats by result: stored, session_over (the session had closed) or refused (by the database).',
  labelNames: ['result'],
  registers,
});

const deliveries = new Counter({
  name: 'hoodcloud_gateway_command_deliveries_total',
  help: 'Command deliveries to agents, including redeliveries.',
  registers,
});

const results = new Counter({
  name: 'hoodcloud_gateway_command_results_total',
  help: 'Command results received from agents: applied, repeated, late (after the deadline) or unknown.',
  labelNames: ['fate'],
  registers,
});

export function countRefusedStream(status: string): void {
  refused.inc({ status });
}

export function countHeartbeats(result: 'stored' | 'session_over' | 'refused', count: number): void {
  if (count > 0) heartbeats.inc({ result }, count);
}

export function countDelivery(): void {
  deliveries.inc();
}

export function countResult(fate: ResultFate): void {
  results.inc({ fate });
}
