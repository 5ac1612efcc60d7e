/**
 * Multipart uploads in progress. Parts are staging files, which are joined into one file when the
 * client completes the upload:
 *
 *   create ─► parts, concurrently and in any order ─► complete ─► the file
 *                                                  └─► abort, or idle for a day ─► discarded
 *
 * A server restart aborts all uploads, and their clients must start over.
 */
import { BUCKET_UPLOAD_MS_MAX, BUCKET_UPLOADS_MAX } from '../../base/limits/buckets.ts';
import { systemClock } from '../../host/clock.ts';
import { randomId } from '../../host/random-id.ts';
import type {
  DirectoryBuckets,
  FileHeaders,
  StagedFile,
  StagingArea,
} from '../../substrate/buckets/api.ts';
import type { JoinedChecksum } from './joined-checksum.ts';
import { S3Error } from './s3-error.ts';
import type { Target } from './target.ts';

export interface Upload {
  /** The buckets of the account that started the upload. */
  readonly buckets: DirectoryBuckets;
  readonly bucket: string;
  readonly key: string;
  readonly headers: FileHeaders;
  /** The checksum that the client requested for the file, if any. */
  readonly checksum: JoinedChecksum | undefined;
  readonly begunMs: number;
  readonly parts: Map<number, Part>;
}

export interface Part extends StagedFile {
  /** By the names of their headers. */
  readonly checksums: Readonly<Record<string, string>>;
}

/** A request that names an upload, with the buckets of its account. */
interface UploadCall extends Target {
  readonly buckets: DirectoryBuckets;
}

const ID_LENGTH = 32;

export class Uploads {
  readonly #open = new Map<string, Upload>();

  async begin(upload: Omit<Upload, 'begunMs' | 'parts'>): Promise<string> {
    const nowMs = systemClock.nowMs();
    const isOwn = ({ buckets }: Upload): boolean => buckets === upload.buckets;
    let surplus = [...this.#open.values()].filter(isOwn).length + 1 - BUCKET_UPLOADS_MAX;
    for (const [id, earlier] of this.#open) {
      const isLate = earlier.begunMs < nowMs - BUCKET_UPLOAD_MS_MAX;
      const isSurplus = surplus > 0 && isOwn(earlier);
      if (!isLate && !isSurplus) continue;
      if (isOwn(earlier)) surplus--;
      this.#open.delete(id);
      await removeAll(earlier.parts, earlier.buckets.staging);
    }
    const id = randomId(ID_LENGTH);
    this.#open.set(id, { ...upload, begunMs: nowMs, parts: new Map() });
    return id;
  }

  /** The upload that the request names. Throws S3Error NoSuchUpload. */
  of({ buckets, bucket, key, query }: UploadCall): Upload {
    const upload = this.#open.get(query.get('uploadId') ?? '');
    const isOwn = upload?.buckets === buckets && upload.bucket === bucket && upload.key === key;
    if (upload !== undefined && isOwn) return upload;
    throw new S3Error(
      'NoSuchUpload',
      'The specified upload does not exist. The upload ID may be invalid, or the upload may have ' +
        'been aborted or completed.',
    );
  }

  /** Removes the upload, so that no other request can add parts to it or complete it. */
  take(call: UploadCall): Upload {
    const upload = this.of(call);
    this.#open.delete(call.query.get('uploadId') ?? '');
    return upload;
  }

  putBack({ query }: Target, upload: Upload): void {
    this.#open.set(query.get('uploadId') ?? '', upload);
  }

  isOpen({ query }: Target): boolean {
    return this.#open.has(query.get('uploadId') ?? '');
  }

  within({ buckets, bucket }: UploadCall): readonly (readonly [id: string, upload: Upload])[] {
    return [...this.#open].filter(
      ([, upload]) => upload.buckets === buckets && upload.bucket === bucket,
    );
  }
}

export async function removeAll(
  parts: ReadonlyMap<number, StagedFile>,
  staging: StagingArea,
): Promise<void> {
  for (const part of parts.values()) await staging.remove(part);
}
