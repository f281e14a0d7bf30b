import type {
  GovernanceQuery,
  GovernanceReport,
  LogQuery,
  LogReport,
  Preflight,
  PreflightResult,
} from '@hoodcloud/contracts/wire/agent-v1';
import type { Database } from '../db/database.ts';
import type { Logger } from '../feature/feature.ts';
import type { ChainEvaluators } from '../health/chain-evaluators.ts';
import type { FileService } from './downloads/file-service.ts';
import type { CommandDelivery } from './messages/command-delivery.ts';
import type { ProgressBuffer } from './messages/command-progress.ts';
import type { ChecksumSeen, HeartbeatBuffer } from './messages/heartbeat-buffer.ts';
import type { QueryRelay } from './messages/query-relay.ts';
import type { CommandAnswers } from './messages/record-result.ts';
import type { StartRulesRelay } from './messages/start-rules.ts';
import type { FleetSize } from './sessions/fleet-size.ts';
import type { SessionBatches } from './sessions/open-sessions.ts';
import type { StreamRegistry } from './sessions/stream-registry.ts';

/** What the sessions of one gateway share. */
export interface GatewayParts {
  readonly gatewayId: string;
  readonly db: Database;
  readonly log: Logger;
  readonly evaluators: ChainEvaluators;
  readonly sessions: SessionBatches;
  readonly streams: StreamRegistry;
  readonly startRules: StartRulesRelay;
  readonly delivery: CommandDelivery;
  readonly preflights: QueryRelay<Preflight, PreflightResult>;
  readonly governance: QueryRelay<GovernanceQuery, GovernanceReport>;
  readonly logs: QueryRelay<LogQuery, LogReport>;
  readonly heartbeats: HeartbeatBuffer;
  readonly progress: ProgressBuffer;
  readonly answers: CommandAnswers;
  readonly files: FileService;
  readonly fleet: FleetSize;
  readonly checksumSeen: ChecksumSeen;
  readonly heartbeatIntervalMs: number;
}
