import type { Feature, Reconciler } from '../feature/feature.ts';
import { deadMansSwitch } from '../notifications/dead-mans-switch.ts';
import { openChannels } from '../notifications/open-channels.ts';
import { composeFeatures } from './compose.ts';
import type { ProcessParts } from './process-parts.ts';
import { ReconcilerRunner } from './reconciler-runner.ts';
import { NEVER_FAILS, type RunningRole } from './role.ts';

/** The features and single loops that notice trouble, open incidents and hand them to the channels. */
const NEEDED_TO_PAGE = [
  'health',
  'incidents',
  'rollouts',
  'upcoming',
  'upcoming-outputs',
  'event-relay',
  'added-channels',
];

/** The loops of every feature. */
export async function startReconcilerRole(parts: ProcessParts): Promise<RunningRole> {
  const { config, log } = parts;
  if (config.nats === null) {
    log.info(
      {},
      'NATS is not configured (HOODCLOUD_NATS_URL): events stay in the outbox, served by API and notifications',
    );
  }
  const { notificationsFile, deadMansSwitchUrl } = config;
  const channels = notificationsFile === null ? [] : await openChannels(notificationsFile, process.env, log);
  const features = composeFeatures({ ...parts, channels });
  const reconcilers = features.flatMap((feature) => feature.reconcilers ?? []);
  if (deadMansSwitchUrl !== null) reconcilers.push(deadMansSwitch(parts, deadMansSwitchUrl, neededToPage(features)));
  const runner = new ReconcilerRunner({
    databaseUrl: config.databaseUrl,
    directUrl: config.databaseDirectUrl,
    log,
    reconcilers,
  });
  await runner.start();
  log.info({ reconcilers: reconcilers.map(({ name }) => name) }, 'reconcilers started');
  return { name: 'reconciler', address: '', failed: NEVER_FAILS, stop: () => runner.stop() };
}

function neededToPage(features: readonly Feature[]): Reconciler[] {
  const loops = features.flatMap(({ reconcilers = [] }) => reconcilers);
  return NEEDED_TO_PAGE.flatMap((needed) => {
    const found = [...features, ...loops].find(({ name }) => name === needed);
    // Otherwise a renamed loop would silently go unwatched.
    if (!found) throw new Error(`no feature or loop is named ${needed}`);
    return 'run' in found ? found : (found.reconcilers ?? []);
  });
}
