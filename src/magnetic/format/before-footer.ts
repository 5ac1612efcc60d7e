/** Stores Tessera's own structures in a Parquet file, where other readers do not look. */
import { readTail } from '../../codecs/parquet/api.ts';
import type { Disk } from '../../host/files/disk.ts';

/** Puts bytes directly before the footer. `bytesAt` receives the offset that they will have. */
export async function insertBeforeFooter(
  disk: Disk,
  path: string,
  bytesAt: (offset: number) => Uint8Array | Promise<Uint8Array>,
): Promise<void> {
  const file = await disk.open(path, 'update');
  try {
    const { footerAt, bytes } = await readTail(file);
    const footer = await bytes(footerAt, (await file.size()) - footerAt);
    await file.write([await bytesAt(footerAt), footer], footerAt);
  } finally {
    await file.close();
  }
}
