import { z } from 'zod';

/** A reference to a secret in an environment variable or a file. Secrets are never written inline. */
export const secretSchema = z.union(
  [
    z.strictObject({ env: z.string().min(1).describe('The environment variable that contains the secret.') }),
    z.strictObject({ file: z.string().min(1).describe('Path of the file that contains the secret.') }),
  ],
  {
    error: 'must reference a secret: { env: NAME } or { file: PATH }',
  },
);
export type SecretSource = z.infer<typeof secretSchema>;
