import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { checksumOf } from '@hoodcloud/agent/host/file-hash';
import { ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { COMETBFT_ON_HOST, installCometbft } from '@hoodcloud/testkit/chains/cometbft-host';
import { packFiles } from '@hoodcloud/testkit/release-files';
import { type Figure, median, printFigures, spreadOf } from './figures.ts';
import { AgentOnNode } from './live-node/agent-on-node.ts';
import { RELEASES, type Release } from './live-node/live-node.ts';
import { fileAgent, fileArtifact, fileHost, INSTALLED } from './live-node/on-systemd.ts';
import { PortProbe } from './port-probe.ts';

/**
 * How long an upgrade closes a CometBFT node's RPC port under systemd when its release is a directory of 500 files and
 * 300 MB, compared with the binary alone. Every file differs between the two releases. In the crowded directory, a file
 * of the operator lies among them, so they are switched one by one. The three take turns on one host, and the first
 * round is not counted, because it has no inventory yet.
 * `npm run bench -- directory [ROUNDS]`: defaults to 5.
 */
const rounds = Number(process.argv[2] ?? 5);
const FILES = 500;
const BYTES = 300e6;
const GOAL = 1.2;
const LAYOUTS = ['binary', 'directory', 'crowded_directory'] as const;
type Layout = (typeof LAYOUTS)[number];

const binaries = await ensureCometbftReleases(RELEASES);
const { lab, host, validator, artifacts } = await fileHost(binaries);
try {
  const archives = {
    [RELEASES[0]]: await publishArchive(RELEASES[0]),
    [RELEASES[1]]: await publishArchive(RELEASES[1]),
  };
  await installCometbft(host, validator, binaries[RELEASES[0]].path);
  for (const layout of LAYOUTS) await host.sh(`install -D ${INSTALLED} /opt/${layout}/bin/cometbft`);
  await host.writeFile('/opt/crowded_directory/lib/notes.txt', 'of the operator');
  let current: Layout = 'binary';
  const { unit } = COMETBFT_ON_HOST;
  const agent = await AgentOnNode.install({
    host,
    agentConfig: fileAgent(lab, { type: 'systemd', unit }),
    artifactOf: (release) => (current === 'binary' ? fileArtifact(artifacts, binaries, release) : archives[release]),
  });
  await host.must('systemctl', 'start', unit);
  const probe = await PortProbe.start(host.ip, validator.rpcPort);
  const seen: Record<Layout, number[]> = { binary: [], directory: [], crowded_directory: [] };
  for (let round = 0; round <= rounds; round += 1) {
    for (const turn of LAYOUTS.keys()) {
      current = LAYOUTS[(round + turn) % LAYOUTS.length] ?? 'binary';
      await host.sh(
        `systemctl stop ${unit}; ln -sf /opt/${current}/bin/cometbft ${INSTALLED}; systemctl start ${unit}`,
      );
      await probe.untilOpen();
      const downtime = await probe.downtimeOf(() => agent.upgrade(RELEASES[(round + 1) % 2] ?? RELEASES[0]));
      // Otherwise the next download would come from a backup.
      await host.sh(`rm -rf ${COMETBFT_ON_HOST.home}/.upgrade-*`);
      if (round > 0) seen[current].push(downtime);
      console.log(`round ${round} of ${rounds}: ${current} ${downtime.toFixed(0)} ms`);
    }
  }
  await probe.stop();
  printFigures(figuresOf(seen));
} finally {
  await artifacts.close();
  await lab.clean();
}

async function publishArchive(release: Release) {
  const binary = await readFile(binaries[release].path);
  const bytes = Math.ceil((BYTES - binary.length) / (FILES - 1));
  const libraries = Array.from({ length: FILES - 1 }, (_, index) => [`lib/part-${index}.jar`, randomBytes(bytes)]);
  const content = await packFiles({ 'bin/cometbft': binary, ...Object.fromEntries(libraries) }, 'tar.zst');
  const url = artifacts.publish(`${release}.tar.zst`, content);
  const inside = { layout: 'RELEASE_LAYOUT_DIRECTORY', member: 'bin/cometbft' };
  return { kind: 'ARTIFACT_KIND_FILE', url, checksum: checksumOf(content), ...inside };
}

function figuresOf(seen: Readonly<Record<Layout, readonly number[]>>): Figure[] {
  const of = { runs: rounds, better: 'lower' } as const;
  const ratio = (layout: Layout): Figure => ({
    name: `${layout}_downtime_ratio`,
    value: median(seen[layout]) / median(seen.binary),
    unit: '×',
    ...of,
  });
  const times = LAYOUTS.map(
    (layout): Figure => ({
      name: `${layout}_downtime`,
      value: median(seen[layout]),
      unit: 'ms',
      spread: spreadOf(seen[layout]),
      ...of,
    }),
  );
  return [...times, { ...ratio('directory'), goal: GOAL }, ratio('crowded_directory')];
}
