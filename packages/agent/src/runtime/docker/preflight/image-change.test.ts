import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { containerInspect, imageInspect } from '../../../testing/docker/test-inspect.ts';
import type { ContainerConfig } from '../api/container-inspect.ts';
import { commandWith, namedFiles, replacedEntrypoint, uidOf } from './image-change.ts';

const VENDOR = { Entrypoint: ['/bin/noded'] };
const change = (container: ContainerConfig, present: ContainerConfig, next: ContainerConfig) =>
  [containerInspect({ Config: container }), imageInspect(present), imageInspect(next)] as const;

describe('a change of image', () => {
  it('keeps the operator’s arguments under the new entrypoint, and the operator’s entrypoint without the new command', () => {
    const next = { Entrypoint: ['/opt/noded'], Cmd: ['run'] };
    expect(commandWith(...change({ ...VENDOR, Cmd: ['start'] }, VENDOR, next))).toEqual(['/opt/noded', 'start']);
    expect(commandWith(...change({ Entrypoint: ['entry.sh'] }, VENDOR, next))).toEqual(['entry.sh']);
  });

  it('needs the programs and files that the operator names, but no subcommand', () => {
    const container = { Entrypoint: ['tini', '--', 'entry.sh'], Cmd: ['sync', '--config=/etc/node.toml', '/dev/null'] };
    expect(namedFiles(...change(container, VENDOR, VENDOR))).toEqual(['tini', 'entry.sh', '/etc/node.toml']);
    expect(namedFiles(...change({ ...VENDOR, Cmd: ['sync'] }, VENDOR, VENDOR))).toEqual([]);
  });

  it('replaces an inherited entrypoint or command, never the operator’s own', () => {
    const flagged = { Entrypoint: ['/bin/noded', '--mainnet'] };
    expect(replacedEntrypoint(...change(flagged, flagged, VENDOR))).toEqual(flagged.Entrypoint);
    const scripted = { Cmd: ['run.sh'] };
    expect(replacedEntrypoint(...change(scripted, scripted, VENDOR))).toEqual(['run.sh']);
    expect(replacedEntrypoint(...change(flagged, VENDOR, scripted))).toBeNull();
  });

  it('replaces nothing when both images have the same defaults', async () => {
    const words = fc.array(fc.oneof(fc.string({ minLength: 1 }), fc.constantFrom('sh', '-c', 'tini', '--')));
    const config = fc.record({ Entrypoint: words, Cmd: words });
    const keeps = (container: ContainerConfig, image: ContainerConfig) =>
      replacedEntrypoint(...change(container, image, image)) === null;
    await fc.assert(
      fc.property(config, (image) => keeps(image, image)),
      { seed: 57 },
    );
    await fc.assert(fc.property(config, config, keeps), { seed: 57 });
  });
});

describe('the uid of a user', () => {
  it.each([
    ['', 0],
    ['root', 0],
    ['1000:50', 1000],
    ['geth:geth', 10001],
    ['nobody', null],
  ])('"%s" is %s', (user, uid) => {
    expect(uidOf(user, 'gethx:x:7:7::/:\ngeth:x:10001:10001::/:/bin/sh\n')).toBe(uid);
  });
});
