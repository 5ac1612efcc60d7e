/** Builds archives, workbooks and Zstandard files for tests, and reads them as an import does. */
import { crc32, deflateRawSync } from 'node:zlib';
import { localFiles } from '../../../src/cli/transfer/local-files.ts';
import {
  type FileStore,
  openSources,
  type Survey,
  surveyFiles,
} from '../../../src/import/send/api.ts';

export function littleEndian(bytes: number, value: number): Buffer {
  const buffer = Buffer.alloc(bytes);
  buffer.writeUIntLE(value, 0, bytes);
  return buffer;
}

/** `declaredSize` replaces the unpacked size of every entry. */
export function zipOf(
  files: Readonly<Record<string, string | Uint8Array>>,
  declaredSize?: number,
): Buffer {
  const entries: Buffer[] = [];
  const directory: Buffer[] = [];
  let offset = 0;
  for (const [path, content] of Object.entries(files)) {
    const [name, body] = [Buffer.from(path), Buffer.from(content)];
    const packed = deflateRawSync(body, { level: 1 });
    const fields = [
      ...[20, 0, 8, 0, 33].map((value) => littleEndian(2, value)),
      ...[crc32(body), packed.length, declaredSize ?? body.length, name.length].map((value) =>
        littleEndian(4, value),
      ),
    ];
    const entry = Buffer.concat([littleEndian(4, 0x04034b50), ...fields, name, packed]);
    directory.push(littleEndian(4, 0x02014b50), littleEndian(2, 20), ...fields);
    directory.push(Buffer.alloc(10), littleEndian(4, offset), name);
    entries.push(entry);
    offset += entry.length;
  }
  const list = Buffer.concat(directory);
  const count = littleEndian(2, entries.length);
  const end = [littleEndian(6, 0x06054b50), Buffer.alloc(2), count, count];
  return Buffer.concat([
    ...entries,
    list,
    ...end,
    littleEndian(4, list.length),
    littleEndian(6, offset),
  ]);
}

const MAIN = 'http://schemas.openxmlformats.org/spreadsheetml/2006/main';
const LINKS = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships';

interface WorkbookContents {
  /** The `<row>` elements of each sheet. The sheets are named S1, S2 and so on. */
  readonly sheets: readonly string[];
  readonly strings?: string;
  readonly styles?: string;
  readonly properties?: string;
}

/** Returns the XML files of a workbook, for zipOf(). */
export function workbookFiles(contents: WorkbookContents): Record<string, string> {
  const { sheets, strings = '', styles = '', properties = '' } = contents;
  const each = (element: (n: number) => string) => sheets.map((_, at) => element(at + 1)).join('');
  const names = each((n) => `<sheet name="S${n}" sheetId="${n}" r:id="r${n}"/>`);
  const links = each(
    (n) => `<Relationship Id="r${n}" Type="${LINKS}/worksheet" Target="s${n}.xml"/>`,
  );
  const files: Record<string, string> = {
    'xl/workbook.xml': `<workbook xmlns="${MAIN}" xmlns:r="${LINKS}">${properties}<sheets>${names}</sheets></workbook>`,
    'xl/_rels/workbook.xml.rels': `<Relationships>${links}</Relationships>`,
    'xl/sharedStrings.xml': `<?xml version="1.0"?>\n<sst xmlns="${MAIN}">${strings}</sst>`,
    'xl/styles.xml': `<styleSheet xmlns="${MAIN}">${styles}</styleSheet>`,
  };
  for (const [at, rows] of sheets.entries()) {
    files[`xl/s${at + 1}.xml`] =
      `<worksheet xmlns="${MAIN}"><sheetData>${rows}</sheetData></worksheet>`;
  }
  return files;
}

/** Returns a Zstandard frame with the text, followed by `runs` blocks that repeat one byte. */
export function zstandardOf(
  text: string,
  { runs = 0, runBytes = 131_072, windowLog = 17 } = {},
): Buffer {
  const head = Buffer.from(text);
  const run = Buffer.concat([littleEndian(3, (runBytes << 3) | 2), Buffer.from('x')]);
  return Buffer.concat([
    Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, (windowLog - 10) << 3]),
    littleEndian(3, head.length << 3),
    head,
    Buffer.alloc(runs * run.length, run),
    littleEndian(3, 1),
  ]);
}

/** Returns a store in which every path has these bytes. */
export function storeOf(bytes: Uint8Array): FileStore {
  const slice = (from: number, until?: number) => ({
    arrayBuffer: async () => Uint8Array.from(bytes.subarray(from, until)).buffer,
  });
  return {
    open: async (name) => ({ name, size: bytes.length, modifiedMs: 0, slice }),
    gunzip: localFiles.gunzip,
  };
}

/** Runs the first pass of an import, which reads all rows. */
export async function surveyOf(path: string, bytes: Uint8Array): Promise<Survey> {
  const store = storeOf(bytes);
  return await surveyFiles(store, await openSources(store, { path }, {}));
}
