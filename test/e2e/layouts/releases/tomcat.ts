import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { checksumOf } from '@hoodcloud/agent/host/file-hash';
import { defaultCacheDir } from '@hoodcloud/testkit/chains/go-binaries';
import type { Bind } from '@hoodcloud/testkit/host-lab/lab-host';

const CHECKSUMS = {
  '10.1.33': 'sha256:3b2b21d61cd587b5f838da1843763feaa5e864fe05975a101dade0922de50895',
  '10.1.34': 'sha256:f799541380bfff2b674cefd86c5376d2d7d566b3a2e7c4579d2b491de8ec6c36',
} as const;

/** A release archive of Apache Tomcat, a JVM application with a start script and `lib/`. Maven fetches it once. */
export async function tomcatArchive(version: keyof typeof CHECKSUMS): Promise<Buffer> {
  const path = join(defaultCacheDir(), `tomcat-${version}.tar.gz`);
  if (!existsSync(path)) {
    const options = [`-Dartifact=org.apache.tomcat:tomcat:${version}:tar.gz`, `-DoutputDirectory=${defaultCacheDir()}`];
    await promisify(execFile)('mvn', ['--quiet', '--batch-mode', 'dependency:copy', ...options]);
  }
  const content = await readFile(path);
  if (checksumOf(content) === CHECKSUMS[version]) return content;
  await rm(path);
  throw new Error(`${path} had the wrong checksum and was removed: run the test again`);
}

/** The bind mounts that a lab host needs for Java, because Debian keeps the JVM's settings in /etc. */
export function javaSettings(): Bind[] {
  const directories = readdirSync('/etc').filter((name) => /^java-\d+/.test(name));
  return directories.map((name) => ({ source: `/etc/${name}`, target: `/etc/${name}` }));
}
