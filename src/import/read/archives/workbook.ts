/**
 * Opens an Excel workbook, which is a ZIP archive of XML files:
 *
 *   xl/workbook.xml               the names of the sheets, and the date system
 *   xl/_rels/workbook.xml.rels    the paths of the sheets, the shared strings and the styles
 *
 * Shared strings and styles are read once and held in memory. Sheets are streamed.
 */
import {
  WORKBOOK_METADATA_BYTES_MAX,
  WORKBOOK_STRINGS_BYTES_MAX,
} from '../../../base/limits/formats.ts';
import {
  readDateStyles,
  readSharedStrings,
  readXml,
  unescaped,
} from '../../../codecs/xlsx/read/api.ts';
import type { InnerFile } from '../rows.ts';
import { fieldTypes, measureSheet, type SheetLayout, sheetCsv } from './sheet-csv.ts';
import { type SheetContext, sheetRows } from './sheet-rows.ts';
import type { ArchiveEntry } from './zip-archive.ts';

const WORKBOOK = 'xl/workbook.xml';
const RELATIONSHIPS = 'xl/_rels/workbook.xml.rels';

export function isWorkbook(entries: readonly ArchiveEntry[]): boolean {
  return entries.some(({ name }) => name === WORKBOOK);
}

/** Returns the sheets that have values, as CSV files. */
export async function sheetsOf(entries: readonly ArchiveEntry[]): Promise<readonly InnerFile[]> {
  const byPath = new Map(entries.map((entry) => [entry.name, entry]));
  const read = (path: string, bytesMax = WORKBOOK_METADATA_BYTES_MAX) => {
    const entry = byPath.get(path);
    if (entry === undefined) throw new Error(`${path} is missing`);
    if (entry.size <= bytesMax) return entry.chunks();
    throw new Error(`${path} is larger than ${bytesMax / 1024 / 1024} MB; save the sheet as CSV`);
  };
  const paths = await readPaths(read(RELATIONSHIPS));
  const { names, is1904 } = await readSheetNames(read(WORKBOOK), paths.sheets);
  const context: SheetContext = {
    strings: byPath.has(paths.strings)
      ? await readSharedStrings(read(paths.strings, WORKBOOK_STRINGS_BYTES_MAX))
      : [],
    dateStyles: byPath.has(paths.styles) ? await readDateStyles(read(paths.styles)) : [],
    is1904,
  };
  const sheets: InnerFile[] = [];
  for (const [path, name] of names) {
    const rows = () => sheetRows(read(path, Number.POSITIVE_INFINITY), context);
    if (await isEmpty(rows())) continue;
    let layout: SheetLayout | undefined;
    sheets.push({
      name: `${name}.csv`,
      async *chunks() {
        layout ??= await measureSheet(rows());
        yield* sheetCsv(rows(), layout);
      },
      async fieldTypes(headerLine) {
        layout ??= await measureSheet(rows());
        return fieldTypes(layout, headerLine);
      },
    });
  }
  return sheets;
}

async function readPaths(chunks: AsyncIterable<Uint8Array>) {
  const sheets = new Map<string | undefined, string>();
  const paths = { sheets, strings: 'xl/sharedStrings.xml', styles: 'xl/styles.xml' };
  await readXml(chunks, {
    open(name, attributes) {
      if (name !== 'Relationship') return;
      const type = attributes.get('Type') ?? '';
      const target = attributes.get('Target') ?? '';
      const path = target.startsWith('/') ? target.slice(1) : `xl/${target}`;
      if (type.endsWith('/worksheet')) sheets.set(attributes.get('Id'), path);
      else if (type.endsWith('/sharedStrings')) paths.strings = path;
      else if (type.endsWith('/styles')) paths.styles = path;
    },
  });
  return paths;
}

/** Returns the names of the worksheets by their paths. Chart sheets are left out. */
async function readSheetNames(
  chunks: AsyncIterable<Uint8Array>,
  pathsById: ReadonlyMap<string | undefined, string>,
) {
  const names = new Map<string, string>();
  let is1904 = false;
  await readXml(chunks, {
    open(name, attributes) {
      if (name === 'workbookPr') is1904 ||= /^(?:1|true)$/.test(attributes.get('date1904') ?? '');
      const path = name === 'sheet' ? pathsById.get(attributes.get('id')) : undefined;
      if (path !== undefined) names.set(path, unescaped(attributes.get('name') ?? ''));
    },
  });
  return { names, is1904 };
}

async function isEmpty(rows: AsyncIterable<readonly unknown[]>): Promise<boolean> {
  for await (const batch of rows) if (batch.length > 0) return false;
  return true;
}
