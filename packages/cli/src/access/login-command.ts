import type { Page } from '@hoodcloud/contracts/common/fields';
import { credentialsPath } from '@hoodcloud/contracts/files/credentials-path';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import type { IdentityView } from '@hoodcloud/contracts/http/scopes';
import type { Command } from 'commander';
import { ApiClient } from '../api/api-client.ts';
import type { Act, CommandIo, GlobalOptions } from '../command/command-io.ts';
import { pipedLine } from '../command/questions.ts';
import { UsageError } from '../core/cli-error.ts';
import { renderPairs } from '../output/table.ts';
import { normalUrl } from '../session/connection.ts';
import { writeCredentials } from '../session/credentials-file.ts';

const AFTER = `
Reads the key from --api-key, HOODCLOUD_API_KEY or the first line of standard input, verifies it, and stores it in a
file that only you can read ($XDG_CONFIG_HOME/hoodcloud/hoodctl.json).

  $ hoodctl login --url https://rollouts.example.org < key.txt`;

/** `hoodctl login` */
export function addLoginCommand(program: Command, act: Act): void {
  program
    .command('login')
    .description('store the URL and API key for later commands')
    .addHelpText('after', AFTER)
    .action(act(login));
}

async function login(io: CommandIo, _: readonly string[], flags: GlobalOptions): Promise<void> {
  const { env } = io.context;
  const given = flags.url ?? env.HOODCLOUD_URL;
  if (!given) throw new UsageError('No control plane URL was given.', { next: 'hoodctl login --url http://HOST:8080' });
  const apiKey = flags.apiKey ?? env.HOODCLOUD_API_KEY ?? (await pipedLine());
  if (!apiKey) throw new UsageError('No key was given.', { next: 'hoodctl login --url URL < key.txt' });
  const credentials = { url: normalUrl(given), apiKey };
  await new ApiClient(credentials, io.context).get<Page<RolloutView>>(PATHS.rollouts, { limit: 1 }); // verifies the key
  const path = credentialsPath(env);
  await writeCredentials(path, credentials);
  io.remark(`Logged in to ${credentials.url}; credentials stored in ${path}.`);
}

/** `hoodctl whoami` */
export function addWhoamiCommand(program: Command, act: Act): void {
  program
    .command('whoami')
    .description('show your identity and scopes')
    .action(
      act(async (io) => {
        const identity = await io.api.get<IdentityView>(PATHS.identity);
        io.answer(identity, ({ actor, scopes }) =>
          renderPairs([
            ['Actor', actor],
            ['Scopes', scopes.join(', ')],
          ]),
        );
      }),
    );
}
