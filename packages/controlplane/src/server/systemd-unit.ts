export const UNIT_NAME = 'hoodcloud-server.service';

export interface UnitOptions {
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly dataDir: string;
  /** A unit of the system's manager, or else of the user's. */
  readonly system: boolean;
}

/** The text of the server's systemd unit. */
export function serverUnit({ command, environment, dataDir, system }: UnitOptions): string {
  const lines = [
    '# Written by `hoodcloud server install`, which replaces it. Make your own changes with `systemctl edit`.',
    '[Unit]',
    'Description=hoodcloud server',
    ...(system ? ['Wants=network-online.target', 'After=network-online.target'] : []),
    `RequiresMountsFor=${quoted(dataDir)}`,
    'StartLimitIntervalSec=0',
    '',
    '[Service]',
    `ExecStart=${command.map((word) => quoted(word).replaceAll('$', '$$$$')).join(' ')}`,
    ...Object.entries(environment).map(([name, value]) => `Environment=${quoted(`${name}=${value}`)}`),
    'SyslogIdentifier=hoodcloud-server',
    'Restart=always',
    'RestartSec=5',
    '# The server stops Postgres and Temporal after the roles, and restarts them if they are killed.',
    'KillMode=mixed',
    'OOMPolicy=continue',
    'NoNewPrivileges=yes',
    'LimitNOFILE=65536',
    '',
    '[Install]',
    `WantedBy=${system ? 'multi-user.target' : 'default.target'}`,
  ];
  return `${lines.join('\n')}\n`;
}

/** The command and variables of a unit that `serverUnit` wrote. */
export function readUnit(text: string): Pick<UnitOptions, 'command' | 'environment'> {
  const lines = text.replaceAll('\\\n', ' ').split('\n');
  const values = (key: string): string[][] =>
    lines.filter((line) => line.startsWith(`${key}=`)).map((line) => unquoted(line.slice(key.length + 1)));
  const pairs = values('Environment').flat();
  return {
    command: (values('ExecStart').at(-1) ?? []).map((word) => word.replaceAll('$$', '$')),
    environment: Object.fromEntries(pairs.map((pair) => [pair.split('=', 1)[0], pair.slice(pair.indexOf('=') + 1)])),
  };
}

function unquoted(line: string): string[] {
  const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r' };
  return [...line.matchAll(/"((?:[^"\\]|\\.)*)"|'([^']*)'|\S+/gs)].map(([bare, double, single]) =>
    (double ?? single ?? bare).replace(/\\(.)/gs, (_, char: string) => escapes[char] ?? char).replaceAll('%%', '%'),
  );
}

/** systemd reads C escapes in double quotes, and expands `%` everywhere. */
function quoted(word: string): string {
  if (/^[\w./:=@-]+$/.test(word)) return word;
  return `"${word.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r').replaceAll('%', '%%')}"`;
}
