/** Saves a result that the server has encoded as Arrow or Parquet (result-stream.ts). */
import { createWriteStream } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { asyncBufferFromFile, parquetMetadataAsync, parquetSchema } from 'hyparquet';
import { ArrowReader } from '../../codecs/arrow/api.ts';
import { CommandError, EXIT } from '../exit.ts';
import { requestResult, ServerError, type StreamedQuery } from './result-stream.ts';

export interface Download extends StreamedQuery {
  readonly isCompressed: boolean;
  readonly onRows: (rows: number) => void;
}

export interface WrittenFile {
  readonly rows: number;
  readonly names: readonly string[];
  /** The cells of a CSV file that a spreadsheet would evaluate. */
  readonly formulas?: number;
}

/** The end of an interrupted response contains the error, as a line of JSON. */
const FINAL_ERROR = /\n(\{"__type":"[^\n]*\})\n$/;

export async function downloadArrow(download: Download, path: string): Promise<WrittenFile> {
  const response = await requestResult(download, 'arrow');
  if (response instanceof Error) throw response;
  if (response === undefined) {
    throw new CommandError(EXIT.failed, 'this server cannot return Arrow; use --format parquet');
  }
  const reader = new ArrowReader();
  let rows = 0;
  const counted = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunksOf(response)) {
      for (const batch of reader.add(chunk)) {
        rows += batch.rows;
        download.onRows(batch.rows);
      }
      yield chunk;
    }
    if (!reader.isComplete) throw new CommandError(EXIT.failed, 'the result is incomplete');
  };
  await (download.isCompressed
    ? pipeline(counted, createGzip({ level: 1 }), createWriteStream(path))
    : pipeline(counted, createWriteStream(path)));
  return { rows, names: reader.fields.map(({ name }) => name) };
}

/**
 * Resolves with undefined if the file must be built from the pages of the Query operation. That is
 * the case for a server without the endpoint, for statements that change data, and for arrays, rows
 * and time series, which exported Parquet files store as strings.
 */
export async function downloadParquet(
  download: Download,
  path: string,
): Promise<WrittenFile | undefined> {
  const response = await requestResult(download, 'parquet');
  // A query that has exhausted its resources would only do so again.
  if (response instanceof Error && response.name === 'QueryExecutionException') throw response;
  if (response === undefined || response instanceof Error) return undefined;
  if (response.headers['x-tessera-nested-columns'] !== '0') {
    response.destroy();
    return undefined;
  }
  await pipeline(chunksOf(response), createWriteStream(path));
  const metadata = await parquetMetadataAsync(await asyncBufferFromFile(path));
  const rows = Number(metadata.num_rows);
  download.onRows(rows);
  return { rows, names: parquetSchema(metadata).children.map(({ element }) => element.name) };
}

/** If the connection breaks, throws the error that the server has reported before, if any. */
async function* chunksOf(response: IncomingMessage): AsyncGenerator<Uint8Array> {
  let last: Buffer[] = [];
  // Unlike the loop, this listener also gets the chunks that are buffered when the error occurs.
  const unread: Buffer[] = [];
  response.once('aborted', () => {
    for (let chunk = response.read(); chunk !== null; chunk = response.read()) unread.push(chunk);
  });
  try {
    for await (const chunk of response) {
      last = [...last.slice(-1), chunk];
      yield chunk;
    }
  } catch (error) {
    const json = FINAL_ERROR.exec(Buffer.concat([...last, ...unread]).toString())?.[1];
    throw json === undefined ? error : new ServerError(200, json);
  }
}
