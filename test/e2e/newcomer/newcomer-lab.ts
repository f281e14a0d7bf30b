import { realpathSync } from 'node:fs';
import { basename } from 'node:path';
import { TestAuthority } from '@hoodcloud/controlplane/testing/gateway/certificates';
import { GithubServer } from '@hoodcloud/testkit/github-server';
import type { HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { publishReleases } from './published-releases.ts';

const AUTHORITY = '/etc/ssl/lab-ca.pem';
/** Where the operator has the key that signed the lab's releases, which is not the one that geth's preset pins. */
export const BUILDER_KEY = '/opt/builder.asc';

/**
 * An operator's machine and three hosts, none of which has anything of hoodcloud. They have no network either, so a
 * local server stands in for GitHub and the download sites, with a certificate that they trust.
 */
export class NewcomerLab {
  readonly operator: Host;
  readonly hosts: { readonly cosmos: Host; readonly ethereum: Host; readonly litecoin: Host };
  readonly releases: GithubServer;
  /** Each command that was typed, with its time and output. */
  readonly transcript: string[] = [];

  private constructor(operator: Host, hosts: NewcomerLab['hosts'], releases: GithubServer) {
    this.operator = operator;
    this.hosts = hosts;
    this.releases = releases;
  }

  static async open(lab: HostLab): Promise<NewcomerLab> {
    const temporal = realpathSync(process.env.HOODCLOUD_TEMPORAL_BIN ?? '');
    const binds = [{ source: temporal, target: `/opt/${basename(temporal)}` }];
    const operator = await lab.up('operator', { ownUsr: true, binds });
    const up = (name: string): Promise<Host> => lab.up(name, { ownUsr: true });
    const [cosmos, ethereum, litecoin] = await Promise.all([up('cosmos-1'), up('ethereum-1'), up('litecoin-1')]);
    const authority = new TestAuthority();
    const { key, certificate: cert } = authority.issue('releases', `IP:${lab.controlAddress}`);
    authority.dispose();
    for (const host of lab.hosts) {
      await host.writeFile(AUTHORITY, authority.certificate);
      await host.must('systemctl', 'set-environment', `NODE_EXTRA_CA_CERTS=${AUTHORITY}`);
    }
    const releases = await GithubServer.listen(lab.controlAddress, { key, cert });
    await operator.writeFile(BUILDER_KEY, await publishReleases(releases));
    const environment = [
      `NODE_EXTRA_CA_CERTS=${AUTHORITY}`,
      `GITHUB_API_URL=${releases.apiUrl}`,
      `HOODCLOUD_MIRROR=${releases.origin}`,
      `HOODCLOUD_TEMPORAL_BIN=${binds[0]?.target}`,
    ];
    await operator.writeFile('/etc/profile.d/lab.sh', `export ${environment.join(' ')}\n`);
    return new NewcomerLab(operator, { cosmos, ethereum, litecoin }, releases);
  }

  /** Types a command into root's login shell. @returns its standard output @throws unless it exits with 0 */
  async type(host: Host, command: string): Promise<string> {
    const started = performance.now();
    const { code, stdout, stderr } = await host.exec('sh', '-lc', `cd; ${command}`);
    // A busy test machine makes the API shed requests, and a person would then try again.
    if (code !== 0 && stderr.includes('The API is overloaded')) return this.type(host, command);
    const seconds = ((performance.now() - started) / 1000).toFixed(1);
    const entry = `${host.name}# ${command}\n${stderr}${stdout}(exit ${code} after ${seconds} s)\n`;
    this.transcript.push(entry);
    if (code !== 0) throw new Error(entry);
    return stdout;
  }
}
