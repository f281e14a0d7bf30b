import type { Host } from '../host-lab/lab-host.ts';
import { putHome } from './cometbft-host.ts';
import type { Validator } from './cometbft-network.ts';

/** Where a validator of the SDK chain lives inside a lab host. */
export const FORKD_ON_HOST = {
  unit: 'forkd.service',
  binary: '/usr/local/bin/forkd',
  home: '/var/lib/forkd',
  appToml: '/var/lib/forkd/config/app.toml',
  planFile: '/var/lib/forkd/data/upgrade-info.json',
} as const;

const ENVIRONMENT = '/etc/forkd.env';
const EXITS = `${FORKD_ON_HOST.home}/exits`;

const UNIT_FILE = `[Unit]
Description=forkd validator

[Service]
Type=exec
User=forkd
EnvironmentFile=-${ENVIRONMENT}
ExecStart=${FORKD_ON_HOST.binary} start --home ${FORKD_ON_HOST.home} --log_no_color
ExecStopPost=/bin/sh -c 'echo exited >>${EXITS}'
Restart=always
RestartSec=3

[Install]
WantedBy=multi-user.target
`;

/** Installs a validator under its own user and an enabled unit. It is not started. */
export async function installForkd(host: Host, validator: Validator, binary: string): Promise<void> {
  const { home, unit } = FORKD_ON_HOST;
  await host.sh(`useradd --system --home-dir ${home} --shell /usr/sbin/nologin forkd`);
  await host.writeFile(EXITS, '');
  await putHome(host, validator, home, 'forkd:');
  await host.copyIn(binary, FORKD_ON_HOST.binary);
  await host.writeFile(`/etc/systemd/system/${unit}`, UNIT_FILE);
  await host.sh(`systemctl daemon-reload; systemctl enable -q ${unit}`);
}

/** How often the validator's process has ended, for whatever reason. */
export async function exitCount(host: Host): Promise<number> {
  return Number(await host.sh(`wc -l <${EXITS}`));
}

/** Sets how long the migration of the next process takes. */
export async function setMigrationSeconds(host: Host, seconds: number): Promise<void> {
  await host.writeFile(ENVIRONMENT, `FORKD_MIGRATION_SECONDS=${seconds}\n`);
}

/** Makes the validator vote against every block after `height`; null ends that. */
export async function setPauseAfter(host: Host, height: number | null): Promise<void> {
  const file = `${FORKD_ON_HOST.home}/pause-after`;
  await host.sh(height === null ? `rm -f ${file}` : `echo ${height} >${file}; chmod a+r ${file}`);
}
