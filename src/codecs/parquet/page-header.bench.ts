/**
 * Compares page-header.ts with hyparquet's Thrift parser, next to the cost of decoding the whole
 * object: 500,000 rows of 1,000 hosts, with 11 columns. Times are CPU milliseconds per object.
 *
 *     npx vitest bench --run --project "unit (bench)" page-header
 */

import { readFile } from 'node:fs/promises';
import { deserializeTCompactProtocol } from 'hyparquet/src/thrift.js';
import { afterAll, test } from 'vitest';
import {
  heldBy,
  LAYOUT,
  openWorkbench,
  writeObject,
} from '../../../test/support/components/objects.ts';
import { CPU_TIME } from '../../../test/support/cpu-time.ts';
import { ObjectReader } from '../../magnetic/api.ts';
import { readPageHeader } from './page-header.ts';

const workbench = await openWorkbench();
afterAll(() => workbench.close());

const path = `${workbench.directory}/object.parquet`;
const relation = `SELECT 'eu' AS d0, 'host-' || (i % 1000) AS d1, 'cpu' AS measure_name,
  1700000000000000000 + i // 1000 * 10000000000 AS "time", 1::BIGINT AS ts_version,
  sqrt(i) AS c0, hash(i) % 1000 / 10 AS c4, i AS c5, 'state ' || (i % 7) AS c6,
  i % 3 = 0 AS c7, i * 1000 AS c8 FROM range(500000) AS t(i)`;
await writeObject(workbench.engine, { layout: LAYOUT, relation, path, sortFirst: undefined });
const bytes = await readFile(path);
const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
const offsets = await pageOffsets();

async function pageOffsets(): Promise<readonly number[]> {
  const object = await ObjectReader.open(path);
  await object.close();
  const found: number[] = [];
  for (const column of object.groups.flatMap(({ columns }) => [...columns.values()])) {
    let { offset } = column;
    const end = offset + column.bytes;
    while (offset < end) {
      found.push(offset);
      const header = readPageHeader(bytes, offset);
      offset = header.end + header.compressedLength;
    }
  }
  return found;
}

async function decodeObject(): Promise<void> {
  const object = await ObjectReader.open(path);
  for (const group of object.groups) {
    for (const column of heldBy(LAYOUT)) await object.read(group, column);
  }
  await object.close();
}

function parseHeaders(): void {
  for (const offset of offsets) readPageHeader(bytes, offset);
}

function parseHeadersWithLibrary(): void {
  for (const offset of offsets) deserializeTCompactProtocol({ view, offset });
}

test(`an object with ${offsets.length} pages`, async ({ bench }) => {
  await bench.compare(
    bench('decode all columns', decodeObject),
    bench('headers only: page-header.ts', parseHeaders),
    bench('headers only: hyparquet', parseHeadersWithLibrary),
    CPU_TIME,
  );
});
