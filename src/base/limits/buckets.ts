/** Limits of the buckets through which users exchange files with the server. */

// --- Buckets ---

/** Bytes of a key, as in S3. @public */
export const BUCKET_KEY_BYTES_MAX = 1024;
/** Characters per file name on disk. File systems allow 255, and some are reserved for markers. */
export const BUCKET_NAME_PIECE_CHARS = 200;
/** Bytes of a file, or of a part of one, in one request, as in S3. @public */
export const BUCKET_PUT_BYTES_MAX = 5 * 1024 ** 3;
/** Parts of an upload, as in S3. @public */
export const BUCKET_PARTS_MAX = 10_000;
/** Incomplete multipart uploads per account. Beyond this, the oldest is aborted. @public */
export const BUCKET_UPLOADS_MAX = 1000;
/** Time after which an incomplete multipart upload is aborted. @public */
export const BUCKET_UPLOAD_MS_MAX = 24 * 3_600_000;
/** Keys per list response and per delete request, as in S3. @public */
export const BUCKET_KEYS_LISTED_MAX = 1000;
/** Buckets per list response, as in S3. @public */
export const BUCKETS_LISTED_MAX = 10_000;
/** Files that a listing examines concurrently, which is enough to saturate a disk. */
export const BUCKET_FILES_AT_ONCE_MAX = 16;
/** Bytes of a line between the chunks of a body: a length and a signature, or a checksum. */
export const S3_CHUNK_LINE_BYTES_MAX = 1024;
/** Idle timeout while a client uploads a file. @public */
export const BUCKET_SILENCE_MS_MAX = 60_000;
/** Attempts to resume an interrupted download from the store without receiving a byte. */
export const BUCKET_READ_TRIES_MAX = 5;
/** Files that one `tessera import` reads from buckets. @public */
export const IMPORT_BUCKET_FILES_MAX = 100_000;
