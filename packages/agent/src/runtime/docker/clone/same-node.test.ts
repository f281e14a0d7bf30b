import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isSameComposeService, runsSameNode, sharesData, type Workload } from './same-node.ts';

const mount = (Source: string, Destination = '/data', RW = true) => ({ Source, Destination, RW });
const running = (line: string | string[], mounts = [mount('/srv/node')]): Workload => ({
  mounts,
  commands: [typeof line === 'string' ? line.split(' ') : line],
});

describe('a container that shares the node’s data', () => {
  it.each([
    ['geth --datadir /data', '/usr/local/bin/geth --datadir=/data/ --port 30304'],
    ['lighthouse --network mainnet vc', 'lighthouse vc --network=mainnet'],
    ['tini -- gaiad start', 'gaiad start'],
    ['noded 20001 /data', ['sh', '-c', 'exec noded 20002 /data']],
  ])('is a copy: %s and %s', (node, other) => {
    expect(runsSameNode(running(node), running(other))).toBe(true);
  });

  it.each([
    ['lighthouse bn --datadir /data', 'lighthouse vc --datadir /data'],
    ['geth --datadir /data', 'geth --datadir /data attach'],
    ['gaiad start --home /data/a', 'gaiad start --home /data/b'],
    ['tini -- gaiad start', 'tini -- exporter'],
    ['sh /node.sh', 'sh /backup.sh'],
    [
      ['sh', '-c', 'cd /data; noded'],
      ['sh', '-c', 'cd /data; tail -f log'],
    ],
  ])('is no copy: %s and %s', (node, other) => {
    expect(runsSameNode(running(node), running(other))).toBe(false);
  });

  it('is a copy when it mounts the data elsewhere, or runs what the node’s wrapper has become', () => {
    expect(runsSameNode(running('noded /data'), running('noded /mnt', [mount('/srv/node', '/mnt')]))).toBe(true);
    expect(runsSameNode({ mounts: [], commands: [['entry.sh'], ['noded']] }, running('noded'))).toBe(true);
  });

  it('is a copy whenever it has the same command', async () => {
    const word = fc.oneof(fc.string(), fc.constantFrom('sh', '-c', 'env', '--', 'A=1', '/data/x', '--home'));
    const same = (command: string[]) => runsSameNode(running(command), running(command));
    await fc.assert(fc.property(fc.array(word, { minLength: 1 }), same), { seed: 57 });
  });
});

describe('the node’s data', () => {
  const node = [mount('/srv/node'), mount('/srv/jwt', '/jwt')];

  it.each([
    ['the mount of the data directory', [mount('/srv/node')], '/srv/node/chain', true],
    ['that mount read-only', [mount('/srv/node', '/data', false)], '/srv/node', false],
    ['another mount', [mount('/srv/other'), mount('/srv/jwt', '/jwt')], '/srv/node', false],
    ['one of its mounts, the data directory in none', [mount('/srv/jwt')], '/var/lib/backups', false],
    ['all of its mounts, the data directory in none', node, '/var/lib/backups', true],
  ])('and a container with %s', (_, other, dataDir, shared) => {
    expect(sharesData(node, other, dataDir)).toBe(shared);
  });

  it('is known by the name of its volume, and a node without mounts shares none', () => {
    const volume = { ...mount('/var/lib/docker/volumes/chain/_data'), Name: 'chain' };
    expect(sharesData([volume], [{ ...volume, Source: '' }], null)).toBe(true);
    expect(sharesData([], [], null)).toBe(false);
  });
});

describe('a Compose replica', () => {
  const labels = (service: string, oneoff = 'False') => ({
    'com.docker.compose.project': 'chain',
    'com.docker.compose.service': service,
    'com.docker.compose.oneoff': oneoff,
  });

  it('has the same project and service, and is not of `compose run`', () => {
    expect(isSameComposeService(labels('node'), labels('node'))).toBe(true);
    expect(isSameComposeService(labels('node'), labels('signer'))).toBe(false);
    expect(isSameComposeService(labels('node'), labels('node', 'True'))).toBe(false);
    expect(isSameComposeService({}, {})).toBe(false);
  });
});
