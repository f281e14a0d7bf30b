import { checksumOf } from '@hoodcloud/agent/host/file-hash';
import { ReleaseLayout } from '@hoodcloud/contracts/wire/agent-v1';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { below, controlFile, INIT_DPKG, packFiles, type ReleaseFiles } from '@hoodcloud/testkit/release-files';
import type { CrashGround, Releases } from './crash-ground.ts';
import { RUNTIMES } from './runtimes.ts';
import { type Release, SERVICE, SERVICE_SCRIPT } from './small-service.ts';

export const LAYOUTS = ['files', 'directory', 'linked', 'script', 'package'] as const;
export type LayoutName = (typeof LAYOUTS)[number];

/** The service as a release of several files, or with chain data. */
export interface CrashLayout {
  readonly releases: Releases;
  /** The component's own lines in agent.yaml. */
  readonly component: string;
  readonly replacesLink?: boolean;
  /** The mode of the checkpoint that each upgrade asks for. */
  readonly checkpoint?: string;
  /** What a release does to the data before it is recalled. */
  readonly migrate?: (host: Host) => Promise<void>;
  /** Rearranges a host that runs the first release's binary. */
  readonly install: (host: Host) => Promise<void>;
  /** Removes what an earlier cell left of the release. */
  readonly forget?: (host: Host, release: Release) => Promise<void>;
  /** Paths that say nothing about which release is installed. */
  readonly ignores?: (path: string, installed: Release) => boolean;
}

const BINARY = 'busybox-app';
const START = '/opt/app/start';
const { component } = RUNTIMES.systemd;

/** Each version has a library and a directory that the others lack, so that a mix of two cannot go unseen. */
function filesOf({ version, binary }: Release): ReleaseFiles {
  return {
    [BINARY]: binary,
    'lib/libapp.so': `library of ${version}`,
    [`lib/app-${version}.jar`]: version,
    [`share/${version}/libextra.so`]: version,
    'share/spec.txt': `specification of ${version}`,
  };
}

/**
 * - `files`: the binary and two further downloads.
 * - `directory`: replaced in place, around the operator's `run.sh`.
 * - `linked`: a new directory behind a symlink, to which `run.sh` moves.
 * - `script`: a start script in a directory that is exchanged as a whole.
 * - `package`: a .deb whose script restarts the service.
 */
export async function crashLayout(name: LayoutName, ground: CrashGround): Promise<CrashLayout> {
  const publish = (file: string, content: Buffer) => ({
    url: ground.publish(`${name}/${file}`, content),
    checksum: checksumOf(content),
  });
  const { good, bad } = ground.releasesOf('file');
  const each = async (change: (release: Release) => Promise<Partial<Release>>): Promise<Releases> => {
    const changed = async (release: Release) => ({ ...release, ...(await change(release)) });
    return { good: [await changed(good[0]), await changed(good[1])], bad: await changed(bad) };
  };
  const archives = (member: string, more: ReleaseFiles = {}) =>
    each(async (release) => ({
      ...publish(release.version, await packFiles(below('app', { ...filesOf(release), ...more }))),
      artifact: { layout: ReleaseLayout.DIRECTORY, member: `app/${member}` },
    }));
  switch (name) {
    case 'files': {
      const file = (path: string, version: string) => ({
        path,
        ...publish(`${version}/${path}`, Buffer.from(path + version)),
      });
      const releases = await each(async ({ version }) => ({
        artifact: { files: [file('worker', version), file('lib/libapp.so', version)] },
      }));
      return { releases, component, install: async () => undefined };
    }
    case 'directory':
      return { releases: await archives(BINARY), component, install: async () => undefined };
    case 'linked':
      return {
        releases: await archives(BINARY),
        component,
        replacesLink: true,
        install: (host) =>
          restarted(host, 'mkdir /opt/releases; mv /opt/app /opt/releases/first; ln -s releases/first /opt/app'),
        forget: async (host, { version }) => void (await host.sh(`rm -rf /opt/releases/${version}`)),
        // The directory of a release that has run stays. That of the bad one must not.
        ignores: (path, { version }) =>
          /^\/opt\/releases\/(first|v1|v2)/.test(path) && !path.startsWith(`/opt/releases/${version}`),
      };
    case 'script': {
      const start = `#!/bin/sh\n[ "$1" = --version ] || exec ${SERVICE.binary} ${SERVICE.script}\n`;
      return {
        releases: await archives('start', { start, 'run.sh': SERVICE_SCRIPT }),
        component: component.replace(SERVICE.binary, START),
        install: async (host) => {
          await host.writeFile(START, start, 0o755);
          await restarted(host, `sed -i 's|^ExecStart=.*|ExecStart=${START}|' /etc/systemd/system/${SERVICE.unit}`);
        },
      };
    }
    case 'package': {
      const debOf = (release: Release) => {
        const postinst = `#!/bin/sh\nunset SYSTEMD_OFFLINE\nsystemctl restart ${SERVICE.unit}\n`;
        const control = { ...controlFile('app', release.version.slice(1)), 'DEBIAN/postinst': postinst };
        return packFiles({ ...control, ...below('opt/app', filesOf(release)) }, 'deb');
      };
      return {
        releases: await each(async (release) => publish(`${release.version}.deb`, await debOf(release))),
        component: `${component}\n    allow_packages: true`,
        install: async (host) => {
          await host.writeFile('/var/tmp/first.deb', await debOf(good[0]));
          await host.sh(`${INIT_DPKG}; dpkg --install /var/tmp/first.deb`);
        },
        // The status file has the version and the state, and stays in the comparison.
        ignores: (path) => /^\/var\/lib\/(apt|dpkg\/(?!status$))/.test(path),
      };
    }
  }
}

async function restarted(host: Host, change: string): Promise<void> {
  await host.sh(`systemctl stop ${SERVICE.unit}; ${change}; systemctl daemon-reload; systemctl start ${SERVICE.unit}`);
}
