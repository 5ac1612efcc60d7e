/** Workbooks as programs write them, compared with read-excel-file where it can read them. */
import readWorkbook from 'read-excel-file/universal';
import { expect, test } from 'vitest';
import {
  storeOf,
  surveyOf,
  workbookFiles,
  zipOf,
} from '../../../../test/support/inputs/packed-files.ts';
import { csvLine } from '../../../codecs/text/row-text.ts';
import { dateText } from '../../../codecs/xlsx/read/cell-dates.ts';
import { type XmlHandler, XmlReader } from '../../../codecs/xlsx/read/xml-reader.ts';
import { openSources, surveyFiles } from '../../send/api.ts';
import { unpackFile } from './packed-file.ts';

const text = (value: string, reference = '') =>
  `<c ${reference && `r="${reference}"`} t="inlineStr"><is><t>${value}</t></is></c>`;
const TABLE = `<row>${text('time')}${text('v')}</row><row><c><v>1790000000</v></c><c><v>1.5</v></c></row>`;

const workbookOf = (...sheets: string[]) => zipOf(workbookFiles({ sheets }));

async function sheetsIn(bytes: Uint8Array): Promise<readonly string[]> {
  const sheets: string[] = [];
  for (const { chunks } of await unpackFile(await storeOf(bytes).open('a.xlsx'))) {
    const all: Uint8Array[] = [];
    for await (const chunk of chunks()) all.push(chunk);
    sheets.push(Buffer.concat(all).toString());
  }
  return sheets;
}

const FORMATS = [
  ...['yyyy\\-mm\\-dd\\ hh:mm:ss.000', '[$-409]d/m/yy\\ h:mm\\ AM/PM;@', '[h]:mm', 'mm:ss,0'],
  ...['0.00&quot; days&quot;', '[Red][>100]0.0;General', '#,##0\\ &quot;m&quot;', '0.0E+00', '@'],
  'yyyy&quot;年&quot;m&quot;月&quot;',
];

test.each(['', '<workbookPr date1904="1"/>'])(
  'values match read-excel-file: %s',
  async (properties) => {
    const ids = [...Array(90).keys(), ...FORMATS.map((_, at) => 164 + at)];
    const styles =
      `<numFmts>${FORMATS.map((code, at) => `<numFmt numFmtId="${164 + at}" formatCode="${code}"/>`).join('')}</numFmts>` +
      '<cellStyleXfs><xf numFmtId="0"/><xf numFmtId="14"/></cellStyleXfs>' +
      `<cellXfs>${ids.map((id) => `<xf numFmtId="${id}" xfId="0"/>`).join('')}<xf xfId="1"/></cellXfs>`;
    const strings =
      '<si><t xml:space="preserve"> a &amp; b&#10;&#x4e2d;_x000D_, "c" </t></si><si><t/></si>' +
      '<si><r><rPr><b/></rPr><t>bold</t></r>\n<r><t> text</t></r><rPh><t>guide</t></rPh></si>';
    const cells = [
      ...[...ids.keys(), ids.length].map((style) => `s="${style}"><v>46374.625</v>`),
      ...[0, 1, 2].map((index) => `t="s"><v>${index}</v>`),
      ...['t="b"><v>0</v>', 't="e"><v>#N/A</v>', 't="d"><v>2026-12-18T08:00:00Z</v>'],
      ...['t="str"><f>A1&amp;"x"</f><v>x</v>', '><f>1+1</f><v>2E-3</v>', 's="14"><v/>'],
      't="inlineStr"><is><r><t>in</t></r><r><t>line</t></r></is>',
    ];
    const rows = cells.map(
      (cell, at) =>
        `<row r="${at + 1}">${text('k', `B${at + 1}`)}<c r="D${at + 1}" ${cell}</c></row>`,
    );
    const bytes = zipOf(workbookFiles({ sheets: [rows.join('\n')], strings, styles, properties }));
    const parseNumber = (digits: string) => String(Number(digits));
    const [sheet] = await readWorkbook<string>(Uint8Array.from(bytes).buffer, { parseNumber });
    const expected = sheet!.data.map((row) =>
      csvLine(
        row.map((cell) => (cell instanceof Date ? dateText(cell.getTime())! : String(cell ?? ''))),
      ),
    );
    // read-excel-file drops errors, which an import counts as missing-value markers.
    const [found] = await sheetsIn(bytes);
    expect(found).toContain('#N/A');
    expect(found?.replace('#N/A', '')).toBe(expected.join(''));
  },
);

test('rows and cells without a reference follow the previous ones', async () => {
  const rows = `<row>${text('a')}<c/>${text('c')}</row><row r="3">${text('b', 'B3')}${text('c')}</row><row>${text('a')}</row>`;
  expect(await sheetsIn(workbookOf(rows))).toEqual(['a,,c\n\n,b,c\na,,\n']);
});

test('formatted rows without values are left out, and so are empty sheets', async () => {
  const empty = '<row s="1" customFormat="1"><c s="1"/></row>'.repeat(100_000);
  const last = '<row r="1048576"><c r="XFD1048576" s="1"/></row>';
  expect(await sheetsIn(workbookOf(last, TABLE + empty + last))).toEqual([
    'time,v\n1790000000,1.5\n',
  ]);
});

test('a stray cell in the last row and column adds one field, and keeps its line number', async () => {
  const [csv] = await sheetsIn(
    workbookOf(`${TABLE}<row r="1048576">${text('x', 'XFD1048576')}</row>`),
  );
  expect(csv === `time,v,\n1790000000,1.5,${'\n'.repeat(1_048_574)},,x\n`).toBe(true);
});

test('a stray cell in the last column of a short sheet is a column', async () => {
  const { rows } = await surveyOf('a.xlsx', workbookOf(`${TABLE}<row>${text('x', 'XFD3')}</row>`));
  expect(rows).toBe(2);
});

test('reading all sheets opens the workbook once', async () => {
  const bytes = workbookOf(...Array<string>(40).fill(TABLE));
  const store = storeOf(bytes);
  const file = await store.open('a.xlsx');
  let bytesRead = 0;
  const slice = (from: number, until = file.size) => {
    bytesRead += until - from;
    return file.slice(from, until);
  };
  store.open = async () => ({ ...file, slice });
  const { rows } = await surveyFiles(store, await openSources(store, { path: 'a.xlsx' }, {}));
  expect(rows).toBe(40);
  expect(bytesRead).toBeLessThan(10 * bytes.length);
});

test.each(
  [
    [
      `<row>${'<c><v>1</v></c>'.repeat(16_384)}</row>${'<row><c><v>1</v></c></row>'.repeat(7000)}`,
      /more than 100000000 cells/,
    ],
    [`<row>${text('x', 'ZZZZ1')}</row>`, /more than 16384 columns/],
    [`<row r="4000000000">${text('x')}</row>`, /more than 16777216 rows/],
    [`<row>${text('x'.repeat(17 * 2 ** 20 + 2 ** 19))}</row>`, /more than 16 MB/],
    [`<row>${'<c t="s"><v>0</v></c>'.repeat(1000)}</row>`, /row 1 is longer than 16 MB/],
    ['<row><c t="s"><v>1</v></c></row>', /row 1, column 1 is damaged/],
  ].map(([rows, message]) => [message as RegExp, rows as string] as const),
)('a sheet is rejected with %s', async (message, rows) => {
  const strings = `<si><t>${'x'.repeat(30_000)}</t></si>`;
  await expect(sheetsIn(zipOf(workbookFiles({ sheets: [rows], strings })))).rejects.toThrow(
    message,
  );
});

test('XML is read alike wherever its chunks end', () => {
  const xml = Buffer.from(
    `<?xml v="1"?><x:a x:b = 'ä>"' c="&lt;"><!-- <b> --><![CDATA[<&>]]>ö&#65;<b/></x:a >`,
  );
  for (let size = 1; size <= xml.length; size++) {
    const events: unknown[] = [];
    const handler: XmlHandler = {
      open: (name, attributes) => events.push([name, ...attributes]),
      close: (name) => events.push(`/${name}`),
      text: (value) => events.push(value),
    };
    const reader = new XmlReader(handler);
    for (let at = 0; at < xml.length; at += size) {
      reader.add(xml.subarray(at, at + size));
      while (reader.next());
    }
    reader.end();
    while (reader.next());
    expect(events).toEqual([['a', ['b', 'ä>"'], ['c', '<']], '<&>', 'öA', ['b'], '/b', '/a']);
  }
});
