import { writeManifest } from '../e2e/stack/chain-folder.ts';
import { ComposeProject } from './compose-project.ts';
import { DeployedFleet } from './deployed-fleet.ts';
import { conclude, scene } from './scene-report.ts';
import {
  memoryOfRoles,
  restoreAfterTheEnd,
  restoreInTheMiddle,
  rolloutCompletes,
  sizeOfImage,
  upgradeInTheMiddle,
} from './scenes.ts';

// Usage: tsx test/deploy/compose-stack.ts DOCKER-COMPOSE
const [compose = ''] = process.argv.slice(2);

let project: ComposeProject | undefined;
let fleet: DeployedFleet | undefined;
try {
  const stack = await scene('the images of this tree are built in a separate Docker daemon', () =>
    ComposeProject.open(compose),
  );
  project = stack;
  console.log(await sizeOfImage(stack));
  await scene('the compose file starts, every service healthy', () => stack.compose('up', '-d', '--wait'));
  DeployedFleet.writeChain(stack.chains);
  const nodes = await scene('two agents join by TLS', () =>
    DeployedFleet.join({
      apiUrl: `http://${stack.host.ip}:8080`,
      gateway: `${stack.host.ip}:9090`,
      authority: stack.authority,
      addManifest: async (manifest) => writeManifest(stack.chains, manifest),
      createApiKey: () =>
        stack.compose('exec', '-T', 'api', '/usr/bin/node', 'hoodcloud.mjs', 'create-api-key', 'test'),
    }),
  );
  fleet = nodes;
  await scene('a rollout over both completes', () => rolloutCompletes(nodes));
  await scene('each role is replaced by the next release while a node is stopping', () =>
    upgradeInTheMiddle(stack, nodes),
  );
  await scene('a backup of the middle of a rollout is restored, and the rollout continues', () =>
    restoreInTheMiddle(stack, nodes),
  );
  await scene('a backup older than the state of the hosts is restored, and the rollout completes again', () =>
    restoreAfterTheEnd(stack, nodes),
  );
  console.log(await memoryOfRoles(stack));
  conclude(0);
} catch (error) {
  console.error(error);
  console.error(await project?.compose('ps', '-a').catch(String));
  console.error(await project?.compose('logs', '--tail', '25').catch(String));
  conclude(1);
} finally {
  await fleet?.dispose();
  await project?.dispose();
}
