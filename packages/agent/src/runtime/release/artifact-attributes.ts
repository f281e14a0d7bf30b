import { open } from 'node:fs/promises';
import { applyAttributes, attributesOf, ownIds } from '../../host/atomic-file.ts';
import { copyAttributes, extendedAttributesOf, refuseSeals } from '../../host/extended-attributes.ts';
import { fingerprintOf } from '../../host/file-hash.ts';
import { withFile } from '../../host/read-if-there.ts';
import { requireSameAttributes } from '../backup/file-backup.ts';

/**
 * Copies the installed binary's attributes to a downloaded one. This happens before the stop, when a failure is
 * harmless. The swap repeats it only if either file has changed, so it adds no downtime.
 */
export class ArtifactAttributes {
  #given: string | null = null;

  /**
   * Durable when it resolves. If nothing is installed, the file gets mode 0755 and the agent's user.
   * @throws HostError `attributes_unsupported` when something can't be carried over
   */
  async give(installed: string, acquired: string): Promise<void> {
    if (this.#given !== null && this.#given === (await look(installed, acquired))) return;
    await withFile(open(acquired, 'r'), async (file) => {
      if ((await attributesOf(installed)) === null) {
        await applyAttributes(file, { mode: 0o755, ...ownIds() });
      } else {
        const extended = await extendedAttributesOf(installed);
        refuseSeals(installed, extended);
        await copyAttributes(installed, acquired);
        await requireSameAttributes(installed, acquired, extended);
      }
      await file.sync();
    });
    this.#given = await look(installed, acquired);
  }
}

/** A fingerprint of both files that changes with their content or attributes; null if nothing is installed. */
async function look(installed: string, acquired: string): Promise<string | null> {
  return (await attributesOf(installed)) === null ? null : fingerprintOf([installed, acquired]);
}
