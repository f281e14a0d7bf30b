import { foundHealthSchema } from '@hoodcloud/contracts/presets/found-health';
import { ArtifactKind, type EnrollRequest } from '@hoodcloud/contracts/wire/agent-v1';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { z } from 'zod';

const name = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/, 'must be up to 100 letters, digits, ".", "_" and "-"');
const line = (most: number) =>
  z
    .string()
    .max(most)
    .regex(/^\P{Cc}*$/u, 'must not contain control characters');

const component = z.object({
  binaryName: name,
  preset: name.or(z.literal('')),
  artifactKind: z.number().transform((kind) => (kind === ArtifactKind.IMAGE ? ('image' as const) : ('file' as const))),
  health: foundHealthSchema.optional(),
  version: line(50),
  checksum: z.string().regex(/^(sha256:[0-9a-f]{64})?$/, 'must be sha256:<hex>'),
});

const node = z.object({
  formerNodeId: z.guid().optional().catch(undefined),
  localName: name,
  name,
  exactName: z.boolean(),
  chainId: name,
  nodeType: name.max(50),
  components: z
    .array(component)
    .min(1)
    .max(32)
    .refine((all) => new Set(all.map(({ binaryName }) => binaryName)).size === all.length, 'must have distinct names'),
});

/** A host is not trusted: it gives names, and nothing that is evaluated or used as a path. */
const request = z.object({
  token: z.string().min(1).max(200),
  retryKey: z.string().min(32).max(200),
  hostname: line(255),
  agentVersion: line(50),
  platform: z.object({ os: line(20), arch: line(20) }),
  observeOnly: z.boolean(),
  labels: z
    .record(line(100), line(500))
    .refine((labels) => Object.keys(labels).length <= 50, 'must have at most 50 entries'),
  nodes: z
    .array(node)
    .min(1)
    .max(64)
    .refine((all) => new Set(all.map(({ localName }) => localName)).size === all.length, 'must have distinct names'),
});

export type HostToEnroll = z.infer<typeof request>;
export type NodeToEnroll = z.infer<typeof node>;

/** The host cannot be enrolled as it asked. The message is for the operator on that host. */
export class EnrollmentRefusedError extends DomainError {
  constructor(message: string) {
    super('enrollment_refused', message, {});
  }
}

/** @throws EnrollmentRefusedError naming the field */
export function readEnrollRequest(message: EnrollRequest): HostToEnroll {
  return read(request, message);
}

/** @throws EnrollmentRefusedError naming the field */
export function readComponents(components: unknown): NodeToEnroll['components'] {
  return read(node.shape.components, components);
}

function read<Value>(schema: z.ZodType<Value>, message: unknown): Value {
  const parsed = schema.safeParse(message);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.slice(0, 5).map(({ path, message }) => `${path.join('.')}: ${message}`);
  throw new EnrollmentRefusedError(`the request is invalid: ${problems.join('; ')}`);
}
