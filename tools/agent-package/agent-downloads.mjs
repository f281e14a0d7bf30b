import { createHash } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { cacheDir, ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { step } from '../bootstrap/step.mjs';
import { agentProgram } from './agent-program.mjs';

const DEPLOY = join(ROOT, 'deploy');

/** What install.sh expects beside itself. */
const INSTALLER = [
  'install.sh',
  'remove.sh',
  'agent.yaml',
  'debian/preinst',
  'debian/postinst',
  'debian/prerm',
  'debian/postrm',
  'systemd/hoodcloud-agent.service',
  'systemd/hoodcloud-agent-upgrade.service',
];

/** Both, unless HOODCLOUD_AGENT_ARCHES lists fewer to make a build faster. */
export function servedArchitectures() {
  return (process.env.HOODCLOUD_AGENT_ARCHES ?? 'x64,arm64').split(',').filter((arch) => arch !== '');
}

/**
 * Writes what the gateway serves to new hosts: the join script, and the agent with its installer for each architecture.
 * Only Linux can build the agent, so elsewhere it writes nothing.
 * @param {string} folder
 * @param {readonly ('x64' | 'arm64')[]} architectures
 * @returns {Promise<void>}
 */
export async function writeAgentDownloads(folder, architectures = servedArchitectures()) {
  if (process.platform !== 'linux' || architectures.length === 0) return;
  mkdirSync(folder, { recursive: true });
  for (const arch of architectures) {
    const program = await agentProgram(arch);
    const archive = await agentArchive(program, arch);
    const target = join(folder, basename(archive));
    // By rename, because a gateway may be serving the old file.
    copyFileSync(archive, `${target}.new`);
    renameSync(`${target}.new`, target);
    const checksum = createHash('sha256').update(readFileSync(target)).digest('hex');
    writeFileSync(`${target}.sha256`, `${checksum}  ${basename(target)}\n`);
    const shipped = {
      platform: `linux/${arch === 'x64' ? 'amd64' : arch}`,
      version: JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')).version,
      archive_checksum: `sha256:${checksum}`,
      binary_checksum: `sha256:${createHash('sha256').update(readFileSync(program)).digest('hex')}`,
    };
    writeFileSync(`${target}.json`, `${JSON.stringify(shipped)}\n`);
  }
  copyFileSync(join(DEPLOY, 'join.sh'), join(folder, 'join.sh'));
}

/** Cached beside the binary, by the hash of the installer. */
async function agentArchive(program, arch) {
  const hash = createHash('sha256');
  for (const file of INSTALLER) hash.update(readFileSync(join(DEPLOY, file)));
  const target = join(dirname(program), hash.digest('hex').slice(0, 16), `hoodcloud-agent-linux-${arch}.tar.gz`);
  if (!existsSync(target)) await step(`Packing the agent for linux ${arch}`, '2-5 s', () => pack(program, target));
  return target;
}

async function pack(program, target) {
  const folder = mkdtempSync(join(cacheDir(), 'packing-agent-'));
  try {
    for (const file of INSTALLER) cpSync(join(DEPLOY, file), join(folder, file));
    copyFileSync(program, join(folder, 'hoodcloud-agent'));
    chmodSync(join(folder, 'hoodcloud-agent'), 0o755);
    const file = join(folder, 'archive');
    // gzip's default level takes three times as long and saves a tenth.
    const flags = ['--use-compress-program=gzip -2n', '--owner=0', '--group=0', '--mtime=2020-01-01 00:00Z'];
    const { code, output } = await runCollected('tar', [...flags, '-cf', file, 'hoodcloud-agent', ...INSTALLER], {
      cwd: folder,
    });
    if (code !== 0)
      throw new SetupError(`tar failed:\n${output.trimEnd()}`, 'install GNU tar and gzip, or free some disk space.');
    mkdirSync(dirname(target), { recursive: true });
    renameSync(file, target);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
