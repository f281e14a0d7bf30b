import { ActivityFailure, ApplicationFailure } from '@temporalio/workflow';

/** The message of a non-retryable activity error; null for any other error. */
export function incurable(error: unknown): string | null {
  const cause = error instanceof ActivityFailure ? error.cause : error;
  return cause instanceof ApplicationFailure && cause.nonRetryable ? cause.message : null;
}
