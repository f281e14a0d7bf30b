import { maskUrlSecrets, maskUrlSecretsIn } from '@hoodcloud/domain/release/masked-urls';
import type { FastifyInstance } from 'fastify';

/** Values that clients read and write back. Masking them would lose data. */
const OWN_DATA = ['variables', 'labels', 'spec'];

/** Masks passwords and tokens in the URLs of every JSON response, so that no route can show one to a `read` key. */
export function maskResponseUrls(api: FastifyInstance): void {
  api.addHook('onSend', async (_request, reply, payload) => {
    if (typeof payload !== 'string' || !String(reply.getHeader('content-type')).includes('json')) return payload;
    // Nearly every response has nothing to mask, and is not parsed again.
    if (maskUrlSecrets(payload) === payload) return payload;
    return JSON.stringify(maskUrlSecretsIn(JSON.parse(payload), OWN_DATA));
  });
}
