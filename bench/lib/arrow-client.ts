/**
 * Queries /v1/query and decodes the Arrow stream into columns. Numbers and timestamps become typed
 * arrays, and strings become JavaScript strings, as in the results of the other systems.
 */
import { Agent, type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { type ArrowBatch, type ArrowField, ArrowReader } from '../../src/codecs/arrow/api.ts';
import type { Target } from './signed-requests.ts';

/** The values of one column in one record batch. NULL is decoded as 0 or as an empty string. */
type Vector = Float64Array | BigInt64Array | readonly string[];

export interface ArrowResult {
  readonly names: readonly string[];
  readonly batches: readonly (readonly Vector[])[];
}

const FLOATING_POINT = 3;
const UTF8 = 5;
const TIMESTAMP = 10;

const agent = new Agent({ keepAlive: true });

export async function queryArrow(target: Target, sql: string): Promise<ArrowResult> {
  const headers = { authorization: `Token ${target.accessKeyId}:${target.secretAccessKey}` };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const url = `http://${target.host}/v1/query?format=arrow`;
    request(url, { method: 'POST', headers, agent }, resolve).on('error', reject).end(sql);
  });
  if (response.statusCode !== 200) throw new Error(await text(response));
  const reader = new ArrowReader();
  const batches: (readonly Vector[])[] = [];
  for await (const chunk of response) {
    for (const batch of reader.add(chunk)) batches.push(vectorsOf(batch, reader.fields));
  }
  return { names: reader.fields.map(({ name }) => name), batches };
}

function vectorsOf(batch: ArrowBatch, fields: readonly ArrowField[]): readonly Vector[] {
  const { rows } = batch;
  const buffers = batch.buffers();
  let at = 0;
  return fields.map(({ name, typeId }) => {
    // The first buffer of each column is its validity bitmap.
    const { buffer, byteOffset } = buffers[at + 1]!;
    at += 2;
    if (typeId === FLOATING_POINT) return new Float64Array(buffer, byteOffset, rows);
    if (typeId === TIMESTAMP) return new BigInt64Array(buffer, byteOffset, rows);
    if (typeId !== UTF8) throw new Error(`the column ${name} has an unsupported type`);
    return stringsOf(new Int32Array(buffer, byteOffset, rows + 1), buffers[at++]!);
  });
}

function stringsOf(offsets: Int32Array, utf8: Uint8Array): readonly string[] {
  const bytes = Buffer.from(utf8.buffer, utf8.byteOffset, utf8.length);
  const all = bytes.toString();
  const isAscii = all.length === bytes.length;
  const strings = new Array<string>(offsets.length - 1);
  for (let row = 0; row < strings.length; row++) {
    const start = offsets[row];
    const end = offsets[row + 1];
    strings[row] = isAscii ? all.slice(start, end) : bytes.toString('utf8', start, end);
  }
  return strings;
}
