import { status } from '@grpc/grpc-js';
import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import type { EnrollRequest, ReportNodeRequest } from '@hoodcloud/contracts/wire/agent-v1';
import { DomainError } from '@hoodcloud/domain/state/errors';
import type { Database } from '../../db/database.ts';
import { type EnrolledHost, enrollHost, type PrepareChain } from '../../enrollment/enroll-host.ts';
import { readEnrollRequest } from '../../enrollment/enroll-request.ts';
import { lockToken, TokenRefusedError } from '../../enrollment/enrollment-tokens.ts';
import { applyHostReport, type ReportAnswer } from '../../enrollment/host-report.ts';
import { JoinRefusedError } from './gateway-error.ts';

/** @throws JoinRefusedError */
export type Enroll = (request: EnrollRequest) => Promise<EnrolledHost>;

/** Enrolls hosts one at a time. They wait here, because waiting for the database's lock would use up the pool. */
export function enrollmentQueue(db: Database, prepareChain: PrepareChain): Enroll {
  let last: Promise<unknown> = Promise.resolve();
  return async (request) => {
    try {
      const host = readEnrollRequest(request);
      await lockToken(db, host.token); // an unknown token gets no place in the queue
      const turn = last.then(() => enrollHost(db, prepareChain, host));
      last = turn.catch(() => undefined); // reported below; the next host still gets its turn
      return await turn;
    } catch (error) {
      return refuse(error);
    }
  };
}

/** @throws JoinRefusedError */
export type ReportNode = (request: ReportNodeRequest) => Promise<ReportAnswer>;

export function nodeReports(db: Database, prepareChain: PrepareChain): ReportNode {
  return (request) => applyHostReport(db, prepareChain, request).catch(refuse);
}

function refuse(error: unknown): never {
  if (error instanceof TokenRefusedError) throw new JoinRefusedError(status.UNAUTHENTICATED, error.message);
  if (!(error instanceof DomainError || error instanceof FileFormatError)) throw error;
  throw new JoinRefusedError(status.FAILED_PRECONDITION, error.message);
}
