import { readProperties } from './unit-values.ts';

/** Settings that `systemctl show` prints in the form in which a unit file takes them (systemd.exec(5)). */
const AS_PRINTED = [
  ...['User', 'Group', 'SupplementaryGroups', 'WorkingDirectory', 'RootDirectory', 'RootImage', 'UMask', 'Environment'],
  ...['ProtectSystem', 'ProtectHome', 'ProtectProc', 'ProcSubset', 'ProtectKernelTunables', 'ProtectKernelModules'],
  ...['ProtectKernelLogs', 'ProtectControlGroups', 'ProtectClock', 'ProtectHostname', 'PrivateTmp', 'PrivateDevices'],
  ...['PrivateNetwork', 'PrivateUsers', 'PrivateIPC', 'PrivateMounts', 'NetworkNamespacePath'],
  ...['ReadWritePaths', 'ReadOnlyPaths', 'InaccessiblePaths', 'ExecPaths', 'NoExecPaths', 'TemporaryFileSystem'],
  ...['StateDirectory', 'CacheDirectory', 'LogsDirectory', 'ConfigurationDirectory'],
  ...['NoNewPrivileges', 'AmbientCapabilities', 'CapabilityBoundingSet', 'SecureBits', 'KeyringMode', 'DynamicUser'],
  ...['RestrictAddressFamilies', 'RestrictNamespaces', 'RestrictRealtime', 'RestrictSUIDSGID', 'LockPersonality'],
  ...['MemoryDenyWriteExecute', 'SystemCallFilter', 'SystemCallArchitectures', 'RemoveIPC'],
  ...['Slice', 'MemoryMax', 'MemoryHigh', 'MemorySwapMax', 'TasksMax', 'CPUWeight', 'IOWeight', 'Nice'],
  ...['LimitNOFILE', 'LimitNPROC', 'LimitMEMLOCK', 'LimitCORE', 'LimitAS', 'OOMScoreAdjust'],
] as const;

/**
 * The unit properties that a hook inherits. `RuntimeDirectory` is omitted on purpose: systemd would remove that
 * directory when the hook exits, while the node may be using it.
 */
export const UNIT_SANDBOX: readonly string[] = [...AS_PRINTED, 'EnvironmentFiles', 'BindPaths', 'BindReadOnlyPaths'];

/**
 * `Setting=value` for each setting of the unit that differs from systemd's default.
 * @param own output of `systemctl show` for the unit
 * @param unsaid its output for a unit that does not exist
 */
export function sandboxAssignments(unit: string, own: string, unsaid: string): string[] {
  const [said, defaults] = [readProperties(own), readProperties(unsaid)];
  const differs = (key: string) => (said.get(key) ?? '') !== (defaults.get(key) ?? '');
  const plain = AS_PRINTED.filter(differs).map((key) => `${key}=${asWritten(key, said.get(key) ?? '')}`);
  const files = (said.get('EnvironmentFiles')?.match(/.+/g) ?? []).map(environmentFile);
  const binds = ['BindPaths', 'BindReadOnlyPaths'].filter(differs).map((key) => `${key}=${said.get(key) ?? ''}`);
  // A dynamic user is named after its unit, and the hook must run as the same user.
  const dynamic = said.get('DynamicUser') === 'yes' && !said.get('User');
  return [...plain, ...files, ...binds, ...(dynamic ? [`User=${unit.replace(/\.service$/, '')}`] : [])];
}

/** `systemctl show` marks an optional working directory with `!`, but a unit file marks it with `-`. */
function asWritten(key: string, printed: string): string {
  return key === 'WorkingDirectory' ? printed.replace(/^!/, '-') : printed;
}

/** Printed as `/etc/default/node (ignore_errors=yes)`. */
function environmentFile(printed: string): string {
  const [, path = printed, ignored] = /^(.*) \(ignore_errors=(yes|no)\)$/.exec(printed) ?? [];
  return `EnvironmentFile=${ignored === 'yes' ? '-' : ''}${path}`;
}
