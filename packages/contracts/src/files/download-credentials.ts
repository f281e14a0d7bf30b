import { parseAllowedOrigin } from '@hoodcloud/domain/release/allowed-origin';
import { z } from 'zod';
import { secretSchema } from './secret-source.ts';

/** Headers that the download itself depends on. */
const RESERVED_HEADER = /^(host|range|if-range|accept-encoding|content-length|transfer-encoding|connection|proxy-.*)$/i;

const credentialSchema = z
  .strictObject({
    url_prefix: z
      .string()
      .refine(
        (text) => /^https?:\/\//.test(text) && parseAllowedOrigin(text) !== null,
        'must be a URL such as https://releases.example.org/gaia, without a user, password or query',
      )
      .describe(
        'The credential is sent for URLs below this one. Scheme, host, port and whole ' +
          'path segments are compared, and the longest matching prefix is used.',
      ),
    token: secretSchema.optional().describe('Where to read a token, which is sent as `Authorization: Bearer`.'),
    username: z
      .string()
      .regex(/^[^:]+$/, 'must not be empty or contain ":"')
      .optional()
      .describe('User name for basic authentication.'),
    password: secretSchema.optional().describe('Where to read the password of `username`.'),
    header: z
      .string()
      .regex(/^[A-Za-z0-9_-]{1,100}$/, 'must be the name of an HTTP header, such as PRIVATE-TOKEN')
      .refine((name) => !RESERVED_HEADER.test(name), 'cannot be used for a credential')
      .optional()
      .describe("Name of a header that carries the secret, such as GitLab's `PRIVATE-TOKEN`."),
    value: secretSchema.optional().describe('Where to read the value of `header`.'),
  })
  .refine(({ url_prefix: _, ...rest }) => {
    const given = Object.keys(rest).sort().join();
    return ['token', 'password,username', 'header,value'].includes(given);
  }, 'needs either token, or username and password, or header and value');
export type DownloadCredentialConfig = z.infer<typeof credentialSchema>;

/** Credentials for private release hosts, in agent.yaml or in the control plane's file. */
export const downloadCredentialsSchema = z.array(credentialSchema).max(100);
