/**
 * Commits changes of tiles to the data directory of a stopped server, which would not make them.
 */
import { pino } from 'pino';
import { expect } from 'vitest';
import { type CatalogState, catalogModel, type TileOperation } from '../../../src/catalog/api.ts';
import { encodeOperation } from '../../../src/catalog/log/record-codec.ts';
import { METADATA_LOG } from '../../../src/server/storage/data-directory.ts';
import { directoryStorage } from '../../../src/server/storage/storage.ts';
import { openMetadata } from '../../../src/substrate/metadata/api.ts';

/** Each step gets the state that the previous one has left. Its operations are not validated. */
export async function editCatalog(
  dataDir: string,
  ...steps: readonly ((state: CatalogState) => readonly TileOperation[])[]
): Promise<void> {
  const fail = (error: unknown) => expect.unreachable(String(error));
  const storage = await directoryStorage({
    dataDir,
    observer: {},
    acceptLoss: false,
    logger: pino({ enabled: false }),
    hasBackup: false,
    onLockLost: fail,
  });
  const metadata = await openMetadata({
    log: await storage.openMetadataLog(),
    objects: storage.objects,
    model: catalogModel,
    prefix: METADATA_LOG,
    onSnapshotFailed: fail,
    onLost: fail,
  });
  for (const step of steps) {
    for (const operation of step(metadata.state))
      expect(await metadata.append(encodeOperation(operation), metadata.position)).toBe('appended');
  }
  await metadata.close();
  await storage.release();
}
