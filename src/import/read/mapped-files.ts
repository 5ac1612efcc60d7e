/** Prepares CSV files for a mapping that the user supplies, in place of the survey. */

import { TextDecoding } from '../../codecs/text/api.ts';
import type { CsvLayout } from '../detect/csv-layout.ts';
import { slotOf } from '../detect/csv-wide.ts';
import { locationOf, type SourceFile, withLaterColumns } from '../detect/source-file.ts';
import { type Mapping, mappedColumns } from '../infer/mapping.ts';
import type { FileStore } from './file-store.ts';
import { csvRowsOf, readRows } from './read-file.ts';
import type { IgnoredInput } from './rows.ts';

/** Reads each untidy file once, to find the columns of later headers and the ignored lines. */
export async function scanMappedFiles(
  store: FileStore,
  opened: readonly SourceFile[],
  mapping: Mapping,
) {
  const files: SourceFile[] = [];
  const ignored: IgnoredInput[] = [];
  for (const each of opened) {
    if (each.layout === undefined || each.layout.isExact) {
      files.push(each);
      continue;
    }
    const file = { ...each, layout: layoutFor(each.layout, mappedColumns(mapping)) };
    const { rows, facts } = await readRows(store, file, {
      decoding: new TextDecoding(file.encoding),
    });
    for await (const _ of rows);
    files.push(withLaterColumns(file, facts));
    for (const lines of facts.ignored ?? []) ignored.push({ ...lines, location: locationOf(file) });
  }
  return { files, ignored };
}

/** The columns of a CSV file that a mapping can refer to. */
export function columnsOf({ layout, fixed = {} }: SourceFile): readonly string[] {
  return [...(layout === undefined ? [] : csvRowsOf(layout).columns), ...Object.keys(fixed)];
}

/** A mapping that names the columns as they are written in the file gets them that way. */
function layoutFor(layout: CsvLayout, mapped: readonly string[]): CsvLayout {
  const { columns, joined, slots, separatesIntegers = false } = layout;
  const isUnjoined = mapped.some(
    (name) => !columns.includes(name) && joined?.columns.includes(name),
  );
  return {
    ...layout,
    ...(isUnjoined && joined && { columns: joined.columns, joined: undefined }),
    slots: slots && mapped.some((name) => slotOf(name, slots) !== undefined) ? undefined : slots,
    separatesIntegers: separatesIntegers && mapped.some((name) => /_(?:long|double)$/.test(name)),
  };
}
