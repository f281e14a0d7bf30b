import { JSON_PATH_SYNTAX, PROBE_VALUE_TYPES, parseJsonPath } from '@hoodcloud/domain/health/probe-value';
import { z } from 'zod';

const MAX_PROBES = 8;
const MAX_VALUES = 32;

const jsonPath = z
  .string()
  .max(200)
  .refine((text) => parseJsonPath(text) !== null, `must be ${JSON_PATH_SYNTAX}`);

/** Only a name: the address and credentials are in the host's agent.yaml. */
export const endpointNameSchema = z
  .string()
  .regex(/^[A-Za-z0-9][\w-]{0,49}$/, 'must be the name of an endpoint in agent.yaml, such as rpc, not an address');

const valueRuleSchema = z
  .strictObject({
    path: jsonPath
      .optional()
      .describe('Where the value is in the response, such as `result.blocks` or `data[0].slot`.'),
    type: z
      .enum(PROBE_VALUE_TYPES)
      .optional()
      .describe(
        '`number` (the default) reads a number, a decimal or hex string, or a boolean as 1 or 0. `flag` also reads ' +
          'an object as 1. `count` is the length of a list. `status` is the HTTP status, and needs no path.',
      ),
    equals: z
      .string()
      .max(200)
      .optional()
      .describe('Makes the value 1 if the response has this text, and 0 otherwise.'),
    default: z.number().optional().describe('The value when the response has nothing, or `null`, at the path.'),
  })
  .refine(({ path, type }) => (path === undefined) === (type === 'status'), {
    path: ['path'],
    message: 'is required, except with type: status, which takes none',
  })
  .refine(({ equals, type }) => equals === undefined || type === undefined, {
    path: ['equals'],
    message: 'cannot be combined with type',
  });

/** A union's own message would hide which field of the rule is wrong. */
const valueSchema = z.union([jsonPath, valueRuleSchema], {
  error: ({ errors }) => {
    const issue = errors[1]?.find(({ path }) => path.length > 0);
    return issue ? `${issue.path.join('.')}: ${issue.message}` : 'must be a path, or a map with a path';
  },
});

const request = {
  rpc: z
    .string()
    .regex(/^\w[\w.:-]{0,99}$/, 'must be the name of a JSON-RPC method, such as eth_syncing')
    .optional()
    .describe('The JSON-RPC method to call. Set either this or `get`.'),
  params: z
    .union([z.array(z.unknown()), z.record(z.string(), z.unknown())], { error: 'must be a list or a map' })
    .optional()
    .describe('The parameters of the JSON-RPC method. Default: an empty list.'),
  get: z
    .string()
    .max(500)
    .regex(/^\/[^\s#]*$/, 'must be a path such as /status; the address belongs in agent.yaml')
    .optional()
    .describe("The path and query to GET, below the endpoint's URL. Set either this or `rpc`."),
};

function checkRequest(given: { rpc?: unknown; get?: unknown; params?: unknown }, context: z.RefinementCtx): void {
  if ((given.rpc === undefined) === (given.get === undefined)) {
    context.addIssue({ code: 'custom', message: 'must have either rpc (a JSON-RPC method) or get (an HTTP path)' });
  } else if (given.params !== undefined && given.rpc === undefined) {
    context.addIssue({ code: 'custom', path: ['params'], message: 'requires rpc; with get, put a query in the path' });
  }
}

const probeSchema = z
  .strictObject({
    ...request,
    endpoint: endpointNameSchema.optional().describe("The endpoint's name in agent.yaml. Default: `rpc`."),
    accept_statuses: z
      .array(z.number().int().min(300).max(599))
      .max(16)
      .optional()
      .describe('HTTP statuses besides 2xx that count as an answer, such as the 503 of a health page.'),
    accept_errors: z
      .array(z.int32())
      .max(16)
      .optional()
      .describe('JSON-RPC error codes that count as an answer. Paths can then read `error`.'),
    values: z
      .record(z.string(), valueSchema)
      .describe('The values by name, each a path or a rule. Expressions read them as `metrics.NAME`.'),
  })
  .superRefine(checkRequest);
export type ProfileProbe = z.infer<typeof probeSchema>;

/** HTTP JSON and JSON-RPC requests whose responses become metrics. */
export const probesSchema = z
  .array(probeSchema)
  .max(MAX_PROBES)
  .superRefine((probes, context) => {
    const taken = new Set<string>();
    for (const [index, { values }] of probes.entries()) {
      const refuse = (message: string, ...name: string[]) =>
        context.addIssue({ code: 'custom', path: [index, 'values', ...name], message });
      const names = Object.keys(values);
      if (names.length === 0 || names.length > MAX_VALUES) refuse(`must have 1 to ${MAX_VALUES} values`);
      for (const name of names) {
        if (!/^[A-Za-z]\w{0,99}$/.test(name)) refuse('must be a name of letters, digits and "_"', name);
        if (taken.has(name)) refuse('is also the name of a value of an earlier probe', name);
        taken.add(name);
      }
    }
  });

/** How to read the chain's head from a server other than the node. */
export const referenceSchema = z
  .strictObject({
    ...request,
    endpoint: endpointNameSchema.optional().describe("The endpoint's name in agent.yaml. Default: `reference`."),
    height: jsonPath.describe("Where the chain's height is in the response."),
    max_lag_blocks: z
      .number()
      .int()
      .nonnegative()
      .optional()
      .describe('A node that is more blocks than this behind the reference counts as syncing. Default: 10.'),
  })
  .superRefine(checkRequest);
export type ProfileReference = z.infer<typeof referenceSchema>;
