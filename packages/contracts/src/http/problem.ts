import { z } from 'zod';

/** One validation error in a request. */
export const fieldErrorSchema = z.object({
  field: z
    .string()
    .describe('The field at fault, such as `body.batch_size`. Empty if the error is about the whole request.'),
  code: z.string().describe('A stable code for programs to match on.'),
  message: z.string().describe('What is wrong, as a message for people.'),
  rule: z
    .union([z.number().int(), z.string()])
    .optional()
    .describe('The number or name of the rollout creation rule that is broken. Absent for other errors.'),
});
export type FieldError = z.infer<typeof fieldErrorSchema>;

/** Error body of every endpoint (RFC 9457). */
export const problemSchema = z
  .object({
    type: z.string().describe('A URI for the kind of problem: `urn:hoodcloud:problem:` followed by `code`.'),
    title: z.string().describe('The standard text of the HTTP status.'),
    status: z.number().int().describe('The HTTP status code of the response.'),
    detail: z.string().describe('What went wrong, as a message for people. Its wording may change between releases.'),
    code: z.string().describe('A stable code for programs to match on.'),
    instance: z.string().optional().describe('The ID of the request that failed, as `urn:uuid:<id>`.'),
    errors: z
      .array(fieldErrorSchema)
      .optional()
      .describe('The individual validation errors. Absent if the problem has none.'),
    details: z
      .record(z.string(), z.unknown())
      .optional()
      .describe('Data for programs, such as the ID of the other active rollout. Absent if there is none.'),
  })
  .meta({ id: 'Problem' });
export type Problem = z.infer<typeof problemSchema>;

export const PROBLEM_CONTENT_TYPE = 'application/problem+json';
