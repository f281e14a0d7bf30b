import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { CompleteAsyncError } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';

type Activity = (input: never) => Promise<unknown>;

/**
 * Wraps activities to mark permanent errors as non-retryable. Domain and file format errors keep their code and
 * message; everything else, such as a database outage, is retried.
 */
export function retryableOnly<Activities>(activities: Activities): Activities {
  const wrapped = Object.entries(activities as Record<string, Activity>).map(([name, run]) => [
    name,
    async (input: never) => {
      try {
        return await run(input);
      } catch (error) {
        throw activityError(error);
      }
    },
  ]);
  return Object.fromEntries(wrapped) as Activities;
}

/** Converts an error to the form that Temporal should see. */
export function activityError(error: unknown): unknown {
  if (error instanceof CompleteAsyncError) return error;
  if (error instanceof DomainError) return ApplicationFailure.nonRetryable(error.message, 'DomainError', error.code);
  if (error instanceof FileFormatError)
    return ApplicationFailure.nonRetryable(error.message, 'FileFormatError', error.code);
  return error;
}
