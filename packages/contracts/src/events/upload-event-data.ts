import { z } from 'zod';

const upload = z.object({
  chain_profile_id: z.string().describe('The chain that the file was uploaded for.'),
  name: z.string().describe('The name that the file was uploaded under.'),
  checksum: z.string().describe('The checksum of the file, as `sha256:<hex>`.'),
  size_bytes: z.int().describe('The size of the file in bytes.'),
  reason: z.string().nullable().describe('The reason that the caller gave; null if none.'),
});

/** The data of the events about uploaded files. */
export const UPLOAD_EVENT_DATA = { upload_stored: upload, upload_removed: upload } as const;
