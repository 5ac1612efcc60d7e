/** Reads a whole in-memory file as an import does, for tests of the resulting rows. */

import type { BuiltRecord } from '../../../src/codecs/columns/built-record.ts';
import { TextDecoding } from '../../../src/codecs/text/text-encoding.ts';
import { findCsvLayout } from '../../../src/import/detect/detect-csv.ts';
import { textKind } from '../../../src/import/detect/file-kind.ts';
import {
  type Guess,
  guessMapping,
  type MappingHints,
} from '../../../src/import/infer/guess-mapping.ts';
import { TableProfile } from '../../../src/import/infer/table-profile.ts';
import { CsvRows } from '../../../src/import/read/csv-rows.ts';
import { JsonRows } from '../../../src/import/read/json-rows.ts';
import type { SourceRow } from '../../../src/import/read/rows.ts';
import { RecordBuilder } from '../../../src/import/send/record-builder.ts';

const NO_HINTS: MappingHints = { time: {}, dimensions: {}, measures: {}, skipped: [] };

export interface ReadTable {
  readonly encoding: string | undefined;
  readonly guess: Guess;
  readonly records: readonly (BuiltRecord | string)[];
}

/** Reads the input like a file, in chunks of `size` bytes. */
export function readTable(
  file: Uint8Array,
  hints: Partial<MappingHints> = {},
  size = 1000,
): ReadTable {
  const decoding = new TextDecoding();
  const chunks: Uint8Array[] = [];
  for (let at = 0; at < file.length; at += size) {
    chunks.push(decoding.add(file.subarray(at, at + size)));
  }
  const text = Buffer.concat([...chunks, decoding.end()]);
  const layout = textKind('table.txt', text) === 'json' ? undefined : findCsvLayout(text, true);
  const reader = layout === undefined ? new JsonRows() : new CsvRows(layout);
  const rows: SourceRow[] = [];
  const take = () => {
    for (let row = reader.next(); row; row = reader.next()) rows.push(row);
  };
  for (let at = 0; at < text.length; at += size) {
    reader.add(text.subarray(at, at + size));
    take();
  }
  reader.end();
  take();
  const profile = new TableProfile(hints.time?.zone === undefined ? [] : [hints.time.zone]);
  for (const row of rows) profile.add(reader.columns, row);
  const guess = guessMapping({
    columns: profile.columns,
    rows: profile.kept,
    table: [],
    separator: layout?.separator ?? ',',
    measureName: 'readings',
    hints: { ...NO_HINTS, ...hints },
  });
  const builder = 'mapping' in guess && new RecordBuilder(guess.mapping, reader.columns);
  const built = builder ? rows.map(({ cells, fault }) => fault ?? builder.build(cells)) : [];
  const records = built.filter((record) => record !== null);
  return { encoding: decoding.found?.name, guess, records };
}
