/**
 * Executes UNLOAD: runs the statement to completion, uploads finished files while the next ones are
 * written, and returns one row with their location.
 *
 *     s3://bucket/prefix/results/region=eu/<query>_<uuid>.parquet     one or more for each
 *     partition s3://bucket/prefix/<query>_<uuid>_metadata.json                 the columns
 *     s3://bucket/prefix/<query>_<uuid>_manifest.json                 the files; written last
 *
 * If the statement fails, files that were already uploaded stay in the bucket, as in Timestream.
 */

import { assertDefined } from '../../base/assert.ts';
import { BUCKET_KEY_BYTES_MAX } from '../../base/limits/buckets.ts';
import { UNLOAD_UPLOADS_MAX } from '../../base/limits/unload.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { randomUuid } from '../../host/random-id.ts';
import { RunFailure } from '../../operators/api.ts';
import type { ResultColumn, Unload } from '../../query/analyse/api.ts';
import { columnInfoJson } from '../../query/execute/api.ts';
import type {
  EncodedPage,
  PageRequest,
  PageSource,
  ResultFile,
  UnloadedSize,
} from '../../query/results/api.ts';
import { FixedPages, UNLOAD_COLUMNS } from '../../query/results/api.ts';
import type { Buckets } from '../../substrate/buckets/api.ts';

export interface UnloadPagesOptions {
  readonly unload: Unload;
  /** The columns of the query that is unloaded. */
  readonly columns: readonly ResultColumn[];
  readonly queryId: string;
  readonly buckets: Buckets;
}

export class UnloadPages implements PageSource {
  readonly #source: PageSource;
  readonly #options: UnloadPagesOptions;
  readonly #directories = new Set<string>();
  readonly #files: ManifestFile[] = [];
  #numbered = 0;
  #progress = 0;
  #isCancelled = false;
  #result: FixedPages | undefined;

  constructor(source: PageSource, options: UnloadPagesOptions) {
    this.#source = source;
    this.#options = options;
  }

  async page(request: PageRequest): Promise<EncodedPage> {
    try {
      this.#result ??= await this.#run(request);
    } catch (error) {
      this.#source.cancel();
      // A cancelled thread removes its files, so uploads fail then with errors of their own.
      throw this.#isCancelled ? new RunFailure('cancelled', 'cancelled') : error;
    }
    return { ...(await this.#result.page(request)), unloaded: this.#size() };
  }

  /** The share of the rows that has been read, 0 … 1. */
  progress(): number {
    return this.#progress;
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#source.cancel();
  }

  async #run(request: PageRequest): Promise<FixedPages> {
    const { buckets, unload, columns } = this.#options;
    const metadata = this.#key('', '_metadata.json');
    // Listing fails if the bucket does not exist, before any time is spent on the query.
    for await (const _ of buckets.list(unload.bucket, metadata)) break;
    let uploads = Promise.resolve();
    for (let isComplete = false; !isComplete;) {
      const page = await this.#source.page(request);
      // The thread removes the files of a page when the next page but one is requested.
      await uploads;
      const { files } = page;
      const { finished, isComplete: isLast } = assertDefined(files, 'files of UNLOAD');
      uploads = this.#upload(finished);
      // A failure is noticed after the next page.
      uploads.catch(() => {});
      this.#progress = page.progress;
      isComplete = isLast;
    }
    await uploads;
    await this.#source.page(request);
    const manifest = this.#key('', '_manifest.json');
    await buckets.put(unload.bucket, metadata, metadataJson(columnInfoJson(columns)), unload);
    await buckets.put(unload.bucket, manifest, manifestJson(this.#files, unload.format), unload);
    const row = [String(this.#size().rows), this.#url(metadata), this.#url(manifest)];
    return new FixedPages({ columns: UNLOAD_COLUMNS, rows: [row] });
  }

  async #upload(files: readonly ResultFile[]): Promise<void> {
    const waiting = [...files];
    const uploadNext = async (): Promise<void> => {
      for (let file = waiting.shift(); file !== undefined; file = waiting.shift()) {
        if (this.#isCancelled) throw new RunFailure('cancelled', 'cancelled');
        await this.#uploadOne(file);
      }
    };
    await Promise.all(Array.from({ length: UNLOAD_UPLOADS_MAX }, uploadNext));
  }

  async #uploadOne({ path, directory, rows, bytes }: ResultFile): Promise<void> {
    const { buckets, unload } = this.#options;
    const key = this.#key(`results/${directory}`, `.${extensionOf(unload)}`, this.#nextFileId());
    if (Buffer.byteLength(key) > BUCKET_KEY_BYTES_MAX) {
      const text = `The generated S3 object key: ${key} is too long.`;
      throw new RunFailure('user', `${text} See documentation for more details.`);
    }
    await buckets.putFile(unload.bucket, key, path, unload);
    if (directory !== '') this.#directories.add(directory);
    this.#files.push({ url: this.#url(key), rows, bytes });
  }

  /**
   * The id begins with the file's number, so that the names sort in the order of the result. An
   * import then appends the rows of one time in their order, even if they span two files.
   */
  #nextFileId(): string {
    return (this.#numbered++).toString(16).padStart(8, '0') + randomUuid().slice(8);
  }

  #key(directory: string, end: string, id: string = randomUuid()): string {
    const { unload, queryId } = this.#options;
    return `${unload.prefix}${directory}${queryId}_${id}${end}`;
  }

  #url(key: string): string {
    return `s3://${this.#options.unload.bucket}/${key}`;
  }

  #size(): UnloadedSize {
    const files = this.#files;
    return {
      partitions: this.#directories.size,
      rows: sumOf(files, ({ rows }) => rows),
      bytes: sumOf(files, ({ bytes }) => bytes),
    };
  }
}

function extensionOf({ format, isCompressed }: Unload): string {
  if (format === 'PARQUET') return 'parquet';
  return isCompressed ? 'gz' : 'csv';
}

/** The two files that describe what an UNLOAD has written, in the form that AWS documents. */
export interface ManifestFile {
  readonly url: string;
  readonly rows: number;
  readonly bytes: number;
}

export function manifestJson(files: readonly ManifestFile[], format: Unload['format']): Buffer {
  const manifest = {
    result_files: files.map(({ url, rows, bytes }) => ({
      url,
      file_metadata: { content_length_in_bytes: bytes, row_count: rows },
    })),
    query_metadata: {
      content_length_in_bytes: sumOf(files, ({ bytes }) => bytes),
      total_row_count: sumOf(files, ({ rows }) => rows),
      result_format: format,
      result_version: 'Amazon Timestream version 1.0.0',
    },
    author: { name: 'Amazon Timestream', manifest_file_version: '1.0' },
  };
  return Buffer.from(JSON.stringify(manifest));
}

/** `columnInfo` is the serialized `ColumnInfo` array of a Query response. */
export function metadataJson(columnInfo: string): Buffer {
  const author = JSON.stringify({ Name: 'Amazon Timestream', MetadataFileVersion: '1.0' });
  return Buffer.from(`{"ColumnInfo":${columnInfo},"Author":${author}}`);
}
