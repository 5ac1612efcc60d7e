/**
 * Lets zlib compress in this thread. What other threads do has no moment in simulated time. To be
 * imported before anything that compresses.
 */
import { syncBuiltinESMExports } from 'node:module';
import zlib from 'node:zlib';

type Compress = (bytes: Uint8Array, options: object) => Uint8Array;
type Done = (error: null, packed: Uint8Array) => void;

// Older versions of Node.js do not have it, and then backups are not compressed.
const { zstdCompressSync } = zlib as { readonly zstdCompressSync?: Compress };
if (zstdCompressSync !== undefined) {
  const zstdCompress = (bytes: Uint8Array, options: object, done: Done): void =>
    done(null, zstdCompressSync(bytes, options));
  Object.assign(zlib, { zstdCompress });
  syncBuiltinESMExports();
}
