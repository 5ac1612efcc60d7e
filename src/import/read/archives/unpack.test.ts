/** Tables within archives and workbooks, as programs write these. */
import { BlobWriter, TextReader, ZipWriter } from '@zip.js/zip.js';
import { expect, test } from 'vitest';
import type { StoredFile } from '../rows.ts';
import { isPacked, unpackFile } from './packed-file.ts';

const TABLE = 'time,site,n\n2026-12-18 08:00:00,a,1\n2026-12-18 08:01:00,b,2\n';
const ZSTANDARD =
  'KLUv/QRohQEAwsIJEKCrA9C3JVTBRsQNlLDiYAzgePilpeGXL+RAKq5i3AcWUUuMSKUWAQBbZD4BxvYbDw==';

function stored(name: string, bytes: Uint8Array): StoredFile {
  return new File([Buffer.from(bytes)], name);
}

async function archive(files: Readonly<Record<string, string>>): Promise<Uint8Array> {
  const writer = new ZipWriter(new BlobWriter(), { useWebWorkers: false });
  for (const [name, text] of Object.entries(files)) await writer.add(name, new TextReader(text));
  return new Uint8Array(await (await writer.close()).arrayBuffer());
}

async function tablesOf(name: string, bytes: Uint8Array): Promise<Record<string, string>> {
  expect(isPacked(bytes)).toBe(true);
  const tables: Record<string, string> = {};
  for (const { name: inner, chunks } of await unpackFile(stored(name, bytes))) {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks()) parts.push(chunk);
    tables[inner] = Buffer.concat(parts).toString();
  }
  return tables;
}

test('an archive yields its tables, without system files and other extras', async () => {
  const bytes = await archive({
    'may.csv': TABLE,
    'more/june.csv': TABLE,
    '__MACOSX/._may.csv': 'x',
    '.DS_Store': 'x',
    'read me.pdf': 'x',
  });
  expect(await tablesOf('a.zip', bytes)).toEqual({ 'may.csv': TABLE, 'more/june.csv': TABLE });
});

test('a corrupt archive is rejected with its name', async () => {
  const bytes = await archive({ 'may.csv': TABLE });
  await expect(tablesOf('a.zip', bytes.subarray(0, 60))).rejects.toThrow(
    /^a\.zip cannot be read: /,
  );
  const changed = bytes.slice();
  changed[60]! ^= 0xff;
  await expect(tablesOf('a.zip', changed)).rejects.toThrow(/^a\.zip cannot be read: /);
});

test('a Zstandard file yields one table', async () => {
  const bytes = Buffer.from(ZSTANDARD, 'base64');
  expect(await tablesOf('may.csv.zst', bytes)).toEqual({ 'may.csv': TABLE });
});

test('a Zstandard file whose content does not match its checksum is rejected', async () => {
  const bytes = Buffer.from(ZSTANDARD, 'base64');
  bytes[bytes.length - 1]! ^= 1;
  await expect(tablesOf('may.csv.zst', bytes)).rejects.toThrow(/checksum does not match/);
});

const sheet = (rows: string) =>
  `<worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetData>${rows}</sheetData></worksheet>`;

test('workbook sheets are converted to CSV, with times as displayed', async () => {
  const main = 'http://schemas.openxmlformats.org/spreadsheetml/2006/main';
  const links = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships';
  const text = (reference: string, value: string) =>
    `<c r="${reference}" t="inlineStr"><is><t>${value}</t></is></c>`;
  const bytes = await archive({
    'xl/workbook.xml': `<workbook xmlns="${main}" xmlns:r="${links}"><sheets><sheet name="May" sheetId="1" r:id="rId1"/></sheets></workbook>`,
    'xl/_rels/workbook.xml.rels': `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships"><Relationship Id="rId1" Type="${links}/worksheet" Target="worksheets/sheet1.xml"/><Relationship Id="rId2" Type="${links}/styles" Target="styles.xml"/></Relationships>`,
    'xl/styles.xml': `<styleSheet xmlns="${main}"><cellXfs><xf numFmtId="0"/><xf numFmtId="22"/><xf numFmtId="20"/></cellXfs></styleSheet>`,
    'xl/worksheets/sheet1.xml': sheet(
      `<row r="1">${text('A1', 'time')}${text('B1', 'clock')}${text('C1', 'site')}${text('D1', 'n')}</row>` +
        `<row r="2"><c r="A2" s="1"><v>46374.333333333336</v></c><c r="B2" s="2"><v>0.60416666666666663</v></c>${text('C2', '007')}<c r="D2"><v>1.1000000000000001</v></c></row>` +
        `<row r="4"><c r="A4" s="1"><v>46375</v></c><c r="D4" t="b"><v>1</v></c></row>`,
    ),
  });
  expect(await tablesOf('a.xlsx', bytes)).toEqual({
    'May.csv': 'time,clock,site,n\n2026-12-18 08:00:00,14:30:00,007,1.1\n\n2026-12-19,,,true\n',
  });
});
