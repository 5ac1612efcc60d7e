/**
 * Stages rows with UNLOAD, which is much faster than the pages of the Query API. Each statement
 * writes Parquet files below a new prefix of the staging bucket:
 *
 *     <staging>/tessera-migration/<database>/<table>/<random>/results/part=3/….parquet
 *
 * Only the files that its manifest lists are read, so those of a failed statement never are. The
 * partitions are ranges of time. They give the target its rows in about that order without ORDER
 * BY, which AWS advises against.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { paginateQuery } from '@aws-sdk/client-timestream-query';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { MIGRATION_UNLOAD_GAP_MS } from '../../base/limits/migration.ts';
import { quotedText } from '../../base/text/sql-quotes.ts';
import { randomId } from '../../host/random-id.ts';
import { BucketError, type S3Buckets } from '../../substrate/buckets/api.ts';
import type { TableName } from '../demo/write.ts';
import { CommandError, EXIT } from '../exit.ts';
import { BucketFiles, splitLocation } from '../transfer/bucket-files.ts';
import { readJson, type UnloadManifest } from '../transfer/unloaded-directory.ts';
import type { Stretch } from './periods.ts';
import { retrying } from './sides.ts';
import type { StagedFiles } from './staged-files.ts';
import type { TablePair } from './table-pair.ts';

/** AWS allows 100. */
const PARTITIONS_MAX = 90;
/** A partition has about as many rows as the target stores in one file. */
const PARTITION_ROWS = 1_000_000;
const PREFIX_LENGTH = 8;

export class Unloader {
  readonly #buckets: S3Buckets;
  readonly #root: string;
  readonly #turns = new SerialQueue();
  #lastMs = Number.NEGATIVE_INFINITY;
  /** Why staged files could not be deleted, if that has happened. */
  deletionFailure: string | undefined;

  constructor(buckets: S3Buckets, staging: string) {
    this.#buckets = buckets;
    this.#root = `${staging.replace(/\/+$/, '')}/tessera-migration`;
  }

  /** `rows` is a result of TablePair.rowsSql() for the stretch. */
  async stage(table: TablePair, rows: string, stretch: Stretch): Promise<StagedFiles> {
    const { location, manifest } = await retrying(async () => {
      const location = `${this.#prefixOf(table.name)}/${randomId(PREFIX_LENGTH)}`;
      return { location, manifest: await this.#unload(table, rows, stretch, location) };
    });
    const inputs = new BucketFiles(this.#buckets);
    await inputs.list(`${location}/`);
    const listed = await readJson<UnloadManifest>(inputs, manifest);
    const paths = listed.result_files
      .filter(({ file_metadata }) => file_metadata.row_count > 0)
      .map(({ url }) => resultPath(location, url, inputs))
      .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
    return { inputs, paths, kind: 'parquet', remove: () => this.#remove(location) };
  }

  /** Deletes what failed statements and interrupted runs have left of a table. */
  clear(name: TableName): Promise<void> {
    return this.#remove(this.#prefixOf(name));
  }

  #prefixOf({ database, table }: TableName): string {
    return `${this.#root}/${database}/${table}`;
  }

  /** Resolves with the location of the manifest. */
  async #unload(
    table: TablePair,
    rows: string,
    stretch: Stretch,
    location: string,
  ): Promise<string> {
    const parts = Math.min(PARTITIONS_MAX, Math.ceil(stretch.rows / PARTITION_ROWS));
    const length = (stretch.until - stretch.from) / BigInt(parts) + 1n;
    const part = parts > 1 ? `, (to_nanoseconds(time) - ${stretch.from}) / ${length} AS part` : '';
    const partitions = parts > 1 ? ", partitioned_by = ARRAY['part']" : '';
    const QueryString =
      `UNLOAD (SELECT ${table.stagedColumns}${part} FROM ${rows}) TO ${quotedText(location)} ` +
      `WITH (format = 'PARQUET', compression = 'NONE', max_file_size = '1GB'${partitions})`;
    await this.#turns.run(async () => {
      await sleep(Math.max(0, this.#lastMs + MIGRATION_UNLOAD_GAP_MS - performance.now()));
      this.#lastMs = performance.now();
    });
    let manifest: string | undefined;
    for await (const page of paginateQuery({ client: table.sides.source.query }, { QueryString })) {
      const at = page.ColumnInfo?.findIndex(({ Name }) => Name === 'manifestFile') ?? -1;
      manifest ??= page.Rows?.[0]?.Data?.[at]?.ScalarValue;
    }
    if (manifest !== undefined) return manifest;
    throw new CommandError(EXIT.failed, `UNLOAD to ${location} has returned no manifest.`);
  }

  async #remove(location: string): Promise<void> {
    const { bucket, key } = splitLocation(location);
    try {
      for await (const file of this.#buckets.list(bucket, `${key}/`))
        await this.#buckets.delete(bucket, file.key);
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
      this.deletionFailure ??= `Delete the staged files in ${this.#root}. ${error.message}`;
    }
  }
}

/** AWS's documentation shows the URLs of a manifest both with and without `results/`. */
function resultPath(location: string, url: string, inputs: BucketFiles): string {
  return inputs.kindOf(url) === 'file' ? url : `${location}/results${url.slice(location.length)}`;
}
