import { expect, it, onTestFinished, vi } from 'vitest';
import { FileHashes } from '../../host/file-hash.ts';
import { MACHINE_SCOPE } from './manager-scope.ts';
import { SystemdService } from './systemd-service.ts';
import { UnitLog } from './unit-log.ts';
import { parseUnit } from './unit-properties.ts';

it('reports a crash once the journal can be read again', async () => {
  const journal = vi
    .spyOn(UnitLog.prototype, 'lastEvent')
    .mockRejectedValueOnce(new Error('timed out'))
    .mockResolvedValue('started');
  onTestFinished(() => journal.mockRestore());
  const view = parseUnit('LoadState=loaded\nActiveState=inactive\nStateChangeTimestampMonotonic=5');
  const systemctl = { scope: MACHINE_SCOPE, show: async () => view };
  const unit = { unit: 'app.service', installPath: '/missing/app', dataDir: '/missing', holdDir: '/missing' };
  const service = new SystemdService(unit, { systemctl, hashes: new FileHashes() });
  await service.status();
  expect(await service.status()).toMatchObject({ state: 'stopped', crashed: true });
});
