import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type CommandOutcome, runCommand } from '@hoodcloud/testkit/host-lab/lab-command';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';

const run = promisify(execFile);
const PLAYBOOK = join(import.meta.dirname, '../../../deploy/ansible/enroll.yml');

const SERVE_SSH = `mkdir -p /run/sshd /etc/ssh
id sshd >/dev/null 2>&1 || useradd --system --home-dir /run/sshd --shell /usr/sbin/nologin sshd
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/host_key
printf '%s\\n' 'HostKey /etc/ssh/host_key' 'AuthorizedKeysFile /etc/ssh/authorized_keys' 'UsePAM yes' >/etc/ssh/sshd_config
systemd-run -q --unit sshd --property Type=notify /usr/sbin/sshd -D`;

/** Debian's sshd and sudo for lab hosts, and Ansible on this machine to reach them. */
export class SshHosts {
  readonly #folder: string;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** The packages are only unpacked, because installing openssh-server would start sshd on this machine. */
  static async prepare(): Promise<SshHosts> {
    const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-ssh-'));
    await run('apt-get', ['download', 'openssh-server', 'libwrap0', 'sudo'], { cwd: folder });
    for (const deb of await readdir(folder)) await run('dpkg-deb', ['--extract', deb, 'root'], { cwd: folder });
    await run('tar', ['-cf', 'usr.tar', '-C', 'root', '--exclude=usr/share', 'usr'], { cwd: folder });
    await run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', 'key'], { cwd: folder });
    return new SshHosts(folder);
  }

  /** Starts sshd, and adds the user `ops`, who may use sudo. The host must own its `/usr`. */
  async equip(host: Host): Promise<void> {
    await host.writeFile('/tmp/usr.tar', await readFile(join(this.#folder, 'usr.tar')));
    await host.writeFile('/etc/ssh/authorized_keys', await readFile(join(this.#folder, 'key.pub')));
    await host.sh(`tar -xf /tmp/usr.tar -C / --keep-directory-symlink; rm /tmp/usr.tar
useradd --create-home --shell /bin/sh ops
printf '%s\\n' 'root ALL=(ALL) ALL' 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers; chmod 440 /etc/sudoers
${SERVE_SSH}`);
  }

  /** Runs the shipped playbook as `ops`, with the output of `hoodctl join-command --ansible`. */
  async play(hosts: readonly Host[], variables: string, ...flags: string[]): Promise<CommandOutcome> {
    const at = (file: string): string => join(this.#folder, file);
    const inventory = [
      ...hosts.map(({ name, ip }) => `${name} ansible_host=${ip} hoodcloud_labels='{"rack": "rack of ${name}"}'`),
      '[all:vars]',
      'ansible_user=ops',
      `ansible_ssh_private_key_file=${at('key')}`,
      'ansible_python_interpreter=/usr/bin/python3',
    ];
    await writeFile(at('hosts.ini'), inventory.join('\n'));
    await writeFile(at('hoodcloud.yml'), variables);
    const env = {
      ...process.env,
      LC_ALL: 'C.UTF-8',
      ANSIBLE_HOME: at('ansible'),
      ANSIBLE_NOCOLOR: '1',
      ANSIBLE_TIMEOUT: '300',
      ANSIBLE_PIPELINING: 'True',
      ANSIBLE_SSH_ARGS: `-F /dev/null -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=${at('known_hosts')}`,
    };
    const args = ['-i', at('hosts.ini'), '-e', `@${at('hoodcloud.yml')}`, ...flags, PLAYBOOK];
    return runCommand('ansible-playbook', args, env, '');
  }

  async dispose(): Promise<void> {
    await rm(this.#folder, { recursive: true, force: true });
  }
}

/** The lines of Ansible's recap: how many tasks changed or failed on each host. */
export function recapOf({ stdout }: CommandOutcome): Record<string, { changed: number; failed: number }> {
  const lines = stdout.matchAll(/^(\S+)\s+: ok=\d+\s+changed=(\d+)\s+unreachable=(\d+)\s+failed=(\d+)/gm);
  return Object.fromEntries(
    [...lines].map(([, name, changed, unreachable, failed]) => [
      name,
      { changed: Number(changed), failed: Number(unreachable) + Number(failed) },
    ]),
  );
}
