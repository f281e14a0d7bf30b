import { expect, it } from 'vitest';
import { isSharedDirectory } from './shared-directory.ts';

it.each([
  '/',
  '/opt',
  '/bin',
  '/usr',
  '/usr/local',
  '/usr/local/bin',
  '/usr/lib/x86_64-linux-gnu',
  '/home/hoodcloud',
  '/home/hoodcloud/go/bin',
  '/var/lib',
])('%s is shared', (path) => expect(isSharedDirectory(path)).toBe(true));

it.each([
  '/opt/besu',
  '/usr/local/bin/nethermind',
  '/usr/share/teku',
  '/home/hoodcloud/active_release/bin',
  '/var/lib/node',
])('%s can belong to one release', (path) => expect(isSharedDirectory(path)).toBe(false));
