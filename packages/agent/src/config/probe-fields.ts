import * as z from 'zod/mini';
import { absolutePath, described, matching, text } from './fields.ts';

/** The message never repeats the value, because a URL may hold a password or an API key. */
const httpUrl = text.check(
  z.refine((url) => /^https?:\/\/\S+$/.test(url) && URL.canParse(url), { error: 'expected an http or https URL' }),
);

const auth = z.discriminatedUnion('type', [
  z
    .strictObject({
      type: described(z.literal('basic'), 'HTTP basic authentication.'),
      username: described(matching(/^[^:]+$/, 'a name without ":"'), 'The user name.'),
      password: described(z.optional(text), 'The password. Set either this or `password_file`.'),
      password_file: described(z.optional(absolutePath), 'A file that holds the password.'),
    })
    .check(
      z.refine(({ password, password_file }) => (password === undefined) !== (password_file === undefined), {
        error: 'set either password or password_file',
      }),
    ),
  z.strictObject({
    type: described(z.literal('cookie'), 'Basic authentication with a cookie file, as Bitcoin Core writes it.'),
    file: described(absolutePath, 'The file with `user:password`. It must not be a symbolic link.'),
  }),
  z
    .strictObject({
      type: described(z.literal('bearer'), 'A bearer token.'),
      token: described(z.optional(text), 'The token. Set either this or `token_file`.'),
      token_file: described(z.optional(absolutePath), 'A file that holds the token.'),
    })
    .check(
      z.refine(({ token, token_file }) => (token === undefined) !== (token_file === undefined), {
        error: 'set either token or token_file',
      }),
    ),
]);

const endpoint = z.strictObject({
  url: described(httpUrl, 'JSON-RPC requests are posted to this URL, and GET paths are appended to it.'),
  auth: described(z.optional(auth), 'How to authenticate. Files are read again for every request.'),
  allow: described(
    z.optional(z.array(matching(/^[^\s?#]+$/, 'a JSON-RPC method, or a path without a query'))),
    'JSON-RPC methods and GET paths that probes may use, in addition to the built-in read-only ones.',
  ),
});
export type EndpointConfig = z.output<typeof endpoint>;

const error = 'expected a validator index, or a public key ("0x" and 96 hex digits)';
const validator = z.union(
  [z.int({ error }).check(z.gte(0, { error })), z.string().check(z.regex(/^(\d{1,15}|0x[0-9a-fA-F]{96})$/, { error }))],
  { error },
);

/** The fields of a component that say where its probes and duty checks connect. */
export const probeFields = {
  endpoints: described(
    z.optional(z.record(text, endpoint)),
    "JSON endpoints by name. A profile's probes use `rpc` by default, its reference uses `reference`, " +
      "and a beacon duty uses `beacon`. An Ethereum validator's signing is read from `beacon` and `keymanager`.",
  ),
  validators: described(
    z.optional(z.array(validator)),
    'Indices or public keys of the Ethereum validators that depend on this component. A beacon duty uses them instead of the loaded keys; ' +
      'write `[]` if there are none. Without a `keymanager` endpoint, these are the validators whose attestations are checked.',
  ),
  validator_client: described(
    z.optional(z.boolean()),
    'The component runs Ethereum validators, so it is an error if their signing cannot be read. ' +
      'A `keymanager` endpoint implies it.',
  ),
};
export type ProbeFields = z.output<z.ZodMiniObject<typeof probeFields>>;
