/**
 * One table in the many forms in which people have it, each of which is to become the same records;
 * and tables of which nobody can know what they say, which are to become a question.
 */
import { describe, expect, test } from 'vitest';
import { readTable } from '../../../test/support/components/read-table.ts';
import { decoderOf } from '../../codecs/text/code-page.ts';
import type { MappingHints } from '../infer/guess-mapping.ts';
import { RecordBuilder } from '../send/record-builder.ts';

const readText = (text: string, hints?: Partial<MappingHints>) =>
  readTable(Buffer.from(text), hints);

const HEAD = ['time', 'site', 'celsius', 'count', 'ok'];
const ROWS = [
  ['2026-12-18T08:00:00Z', 'München', '21.5', '1250', 'true'],
  ['2026-12-18T08:01:00Z', 'Köln, Süd', '-3.25', '7', 'false'],
  ['2026-12-18T08:02:00Z', 'München', '1021.75', '31000', 'true'],
] as const;

const EXPECTED = ROWS.map(([time, site, celsius, count, ok]) => ({
  Dimensions: [{ Name: 'site', Value: site }],
  MeasureName: 'readings',
  MeasureValueType: 'MULTI',
  MeasureValues: [
    { Name: 'celsius', Value: celsius, Type: 'DOUBLE' },
    { Name: 'count', Value: count, Type: 'BIGINT' },
    { Name: 'ok', Value: ok, Type: 'BOOLEAN' },
  ],
  Time: `${Date.parse(time)}000000`,
}));

type Change = (cell: string, column: number) => string;

/** The table as CSV, with changed cells. */
function table(change: Change = (cell) => cell, separator = ','): string {
  const field = (cell: string) => (/[",;]/.test(cell) ? `"${cell}"` : cell);
  const rows = ROWS.map((row) => row.map((cell, column) => field(change(cell, column))));
  return [HEAD, ...rows].map((row) => `${row.join(separator)}\n`).join('');
}

const CLEAN = table();
/** A decimal comma, and points between thousands, in columns of numbers. */
const german: Change = (cell, column) => {
  if (column !== 2 && column !== 3) return cell;
  const [whole = '', fraction] = cell.split('.');
  const grouped = whole.replace(/(?<=\d)(?=(\d{3})+$)/g, '.');
  return fraction === undefined ? grouped : `${grouped},${fraction}`;
};
const timeAs =
  (write: (iso: string) => string): Change =>
  (cell, column) =>
    column === 0 ? write(cell) : cell;

const EQUAL: Readonly<Record<string, string>> = {
  'as it is': CLEAN,
  'with a byte-order mark': `\uFEFF${CLEAN}`,
  'with Windows line ends': CLEAN.replaceAll('\n', '\r\n'),
  'with old Mac line ends': CLEAN.replaceAll('\n', '\r'),
  'without a last line end': CLEAN.trimEnd(),
  'with empty rows': CLEAN.replaceAll('\n', '\n\n,,,,\n  \n'),
  'with semicolons': table((cell) => cell, ';'),
  'with tabs': table((cell) => cell, '\t'),
  'with spaces around values': table((cell) => ` ${cell} `, ', '),
  'with no-break spaces, as web pages have them': CLEAN.replace(', ', ',\u00A0'),
  'with formulas that keep texts': CLEAN.replaceAll('München', '="München"'),
  'with every value in quotes': CLEAN.replace(/^.*$/gm, (line) =>
    line.replace(/"[^"]*"|[^,]+/g, (cell) => (cell.startsWith('"') ? cell : `"${cell}"`)),
  ),
  'with a title above': `Readings of plant 7\n\n${CLEAN}`,
  'with comments above': `# exported by hand\n# 3 rows\n${CLEAN}`,
  'with group names above': `,place,measured,measured,\n${CLEAN}`,
  'with what a logger says about itself': `"TOA5","Weir","CR1000","40213","Table15"\n${CLEAN}`,
  'with a wider table about the meter': `Meter,Kind,From,Until,Unit,Step\n21,load,01/11/2026,03/11/2026,W,30\n${CLEAN}`,
  'with names and values of an export': `Station,7\nInterval,60\nTime zone,UTC\n\n${CLEAN}`,
  'with units below the names': CLEAN.replace('\n', '\n,,°C,,\n'),
  'with dashes for units': CLEAN.replace('\n', '\n,,-,-,\n'),
  'with types and units below the names': CLEAN.replace('\n', '\nTS,,Deg C,RN,\n,,Avg,Tot,Smp\n'),
  'with a total': `${CLEAN}Total,,1040,32257,\n`,
  'with the number of rows below': `${CLEAN}(3 rows)\n`,
  'with runs of blanks between values': table((cell) => cell, '   ')
    .replaceAll('Köln, Süd', '"Köln, Süd"')
    .replaceAll('""', '"'),
  'as a table of Markdown': table((cell) => cell, ' | ')
    .replace(/^.*$/gm, (row) => row && `| ${row} |`)
    .replace('\n', '\n|---|:---|---:|---|---|\n'),
  'with the separator that Excel writes': `sep=,\n${CLEAN}`,
  'with the header once more': CLEAN + CLEAN.slice(0, CLEAN.indexOf('\n') + 1),
  'with an empty column at the end': CLEAN.replaceAll('\n', ',\n'),
  'with a decimal comma and points between thousands': table(german, ';'),
  'with commas between thousands': table((cell, column) =>
    column === 2 || column === 3 ? cell.replace(/(?<=\d)(?=(\d{3})+(\.|$))/g, ',') : cell,
  ),
  'with other signs for minus': table((cell) => cell.replace(/^-/, '\u2212')),
  'with exponents': table((cell, column) => (column === 3 ? Number(cell).toExponential() : cell)),
  'with exponents beside a decimal comma': table(
    (cell, column) => (column === 3 ? Number(cell).toExponential() : german(cell, column)),
    ';',
  ),
  'with the zeros and end marks that old programs leave behind': `${CLEAN}\u001A\0\0\0`,
  'with TRUE and FALSE': table((cell, column) => (column === 4 ? cell.toUpperCase() : cell)),
  'with German dates': table(timeAs((iso) => `18.12.2026 ${iso.slice(11, 19)}`)),
  'with British dates': table(timeAs((iso) => `18/12/2026 ${iso.slice(11, 16)}`)),
  'with American dates': table(
    timeAs((iso) => `12/18/2026 ${Number(iso.slice(11, 13))}:${iso.slice(14, 16)} AM`),
  ),
  'with an offset': table(timeAs((iso) => iso.replace('T08', 'T13').replace(':00Z', ':00+0500'))),
  'with seconds since 1970': table(timeAs((iso) => String(Date.parse(iso) / 1000))),
  'with milliseconds since 1970': table(timeAs((iso) => String(Date.parse(iso)))),
  'with days as Excel counts them': table(
    timeAs((iso) => String(Date.parse(iso) / 86_400_000 + 25_569)),
  ),
  'with days of five decimals': table(
    timeAs((iso) => (Date.parse(iso) / 86_400_000 + 25_569).toFixed(5)),
  ),
  'as lines of JSON': ROWS.map((row) => `${jsonOf(row)}\n`).join(''),
  'as an array of JSON': JSON.stringify(
    ROWS.map((row) => JSON.parse(jsonOf(row))),
    null,
    2,
  ),
};

function jsonOf([time, site, celsius, count, ok]: (typeof ROWS)[number]): string {
  return `{"time":"${time}","site":"${site}","celsius":${celsius},"count":${count},"ok":${ok}}`;
}

describe('a table yields the same records', () => {
  test.each(Object.entries(EQUAL))('%s', (_, text) => {
    expect(readText(text).records).toEqual(EXPECTED);
    expect(readTable(Buffer.from(text), {}, 7).records).toEqual(EXPECTED);
  });

  test.each(['utf-16le', 'utf-16be', 'windows-1252', 'cp850', 'macintosh'])('in %s', (name) => {
    const { records, encoding } = readTable(encoded(CLEAN, name));
    expect(records).toEqual(EXPECTED);
    expect(encoding).toBe(name);
  });
});

/** Encodes by trying which bytes are decoded to each character. */
function encoded(text: string, name: string): Uint8Array {
  if (name === 'utf-16le') return Buffer.from(text, 'utf16le');
  if (name === 'utf-16be') return Buffer.from(text, 'utf16le').swap16();
  const bytes = Array.from({ length: 256 }, (_, byte) =>
    decoderOf(name)(Uint8Array.of(byte), true),
  );
  return Uint8Array.from(text, (character) => bytes.indexOf(character));
}

test('InfluxDB 2 responses are read without their annotations', () => {
  const about = '#datatype,string,long,dateTime:RFC3339,double,string,string,string\r\n';
  const names = ',result,table,_time,_value,_field,_measurement,host\r\n';
  const row = (table: number, host: string) =>
    `,,${table},2026-12-18T08:00:00Z,${table}.5,usage,cpu,${host}\r\n`;
  const { records } = readText(
    `${about}#group,false,false,false,false,true,true,true\r\n#default,_result,,,,,,\r\n${names}` +
      `${row(0, 'a')}${row(0, 'b')}\r\n${about}${names}${row(1, 'a')}\r\n` +
      `${about}${names.replace('host', 'zone')}${row(2, 'z')}`,
  );
  const record = (host: string, Value: string) =>
    expect.objectContaining({
      MeasureName: 'cpu',
      Dimensions: [
        { Name: '_field', Value: 'usage' },
        { Name: 'host', Value: host },
      ],
      MeasureValues: [{ Name: '_value', Value, Type: 'DOUBLE' }],
    });
  expect(records).toEqual([
    record('a', '0.5'),
    record('b', '0.5'),
    record('a', '1.5'),
    expect.objectContaining({
      Dimensions: [
        { Name: '_field', Value: 'usage' },
        { Name: 'zone', Value: 'z' },
      ],
    }),
  ]);
});

describe('a question is raised for a table', () => {
  const questions = (text: string, hints?: Partial<MappingHints>) => {
    const { guess } = readText(text, hints);
    return 'questions' in guess ? guess.questions : [];
  };

  test('whose days can be months', () => {
    const text = table(timeAs(() => '01/02/2026 08:00'));
    expect(questions(text)).toMatchObject([
      { about: 'dates', column: 'time', place: { line: 2, text: '01/02/2026 08:00' } },
    ]);
    const { records } = readText(text, { time: { format: 'dmy' } });
    expect(records[0]).toMatchObject({ Time: `${Date.parse('2026-02-01T08:00:00Z')}000000` });
  });

  test('whose decimals can be thousands', () => {
    const text = 'time;site;volume\n2026-12-18;Köln;1.234\n2026-12-19;Köln;5.678\n';
    expect(questions(text)).toMatchObject([
      { about: 'decimal', column: 'volume', place: { line: 2, text: '1.234' } },
    ]);
    const volumes = (['.', ','] as const).map((decimal) => readText(text, { decimal }).records[0]);
    expect(volumes).toMatchObject([
      { MeasureValues: [{ Name: 'volume', Value: '1.234', Type: 'DOUBLE' }] },
      { MeasureValues: [{ Name: 'volume', Value: '1234', Type: 'BIGINT' }] },
    ]);
  });

  test('whose rows are within one JSON object', () => {
    const file = { page: 1, result: { rows: [{ time: '2026-12-18', n: 1 }] } };
    expect(questions(JSON.stringify(file))).toMatchObject([
      { column: 'result.rows', why: expect.stringMatching(/jq '\.result\.rows'$/) },
    ]);
  });

  test('that has two times, or none', () => {
    const two = 'sent,seen,n\n2026-12-18 08:00,2026-12-18 09:00,1\n';
    expect(questions(two)).toMatchObject([{ about: 'time', choices: ['sent', 'seen'] }]);
    expect(questions('a,b\n1,2\n')).toMatchObject([{ about: 'time' }]);
  });
});

describe('a rejection reason is reported for a row', () => {
  const reasons = (text: string) => readText(text).records.filter((row) => typeof row === 'string');

  test.each([
    [
      'a word before a number',
      CLEAN.replace('21.5', 'about 21'),
      /celsius: 'about 21' is not a num/,
    ],
    [
      'a day that is none',
      CLEAN.replace('12-18T08:00', '02-30T08:00'),
      /is no day of the calendar/,
    ],
    ['a comma outside of quotes', CLEAN.replaceAll('"', ''), /has 6 values for 5 columns/],
  ])('with %s', (_, text, reason) => {
    expect(reasons(text)).toEqual([expect.stringMatching(reason)]);
    expect(readText(text).records.filter((row) => typeof row !== 'string').length).toBeGreaterThan(
      1,
    );
  });

  test('with a byte of another encoding in a file of UTF-8', () => {
    const file = Buffer.concat([
      Buffer.from(CLEAN),
      Buffer.from('2026-12-18T08:03:00Z,K'),
      Uint8Array.of(0xf6),
      Buffer.from('ln,1,2,true\n'),
    ]);
    expect(readTable(file).records).toEqual([...EXPECTED, 'The row is not UTF-8 text.']);
  });
});

test('missing values are omitted, however they are marked', () => {
  const text =
    'time,site,a,b\n' +
    ['', 'NaN', 'n/a', '-', '#N/A', 'NULL', '#DIV/0!']
      .map((mark, at) => `2026-12-18 08:0${at},x,${mark},${at}\n`)
      .join('');
  const values = readText(text + '2026-12-18 09:00,x,1.5,9\n').records.map((record) =>
    typeof record === 'string' ? record : record.MeasureValues?.map(({ Name }) => Name).join(),
  );
  expect(values).toEqual([...new Array(7).fill('b'), 'a,b']);
});

describe('repeating strings become dimensions, and others do not', () => {
  /** A row for each host at each time, or one for each request. */
  const shape = (hosts: number, times: number) => {
    const rows = Array.from({ length: hosts * times }, (_, at) => {
      const time = new Date(1_766_000_000_000 + Math.floor(at / hosts) * 1000).toISOString();
      return `${time},host-${at % hosts},request-${at},${at % 7}\n`;
    });
    const { guess } = readText(`time,host,request,n\n${rows.join('')}`);
    if ('questions' in guess) throw new Error('the file leaves nothing open');
    return Object.keys(guess.mapping.dimensions);
  };

  test('if they occur at several timestamps', () => {
    expect(shape(100, 4)).toEqual(['host']);
  });

  test('unless nothing else distinguishes rows with the same timestamp', () => {
    expect(shape(200, 1)).toEqual(['host', 'request']);
  });
});

test('dates whose day is their month are read without a question', () => {
  const { records } = readText('time,site,n\n02/02/2026 08:00,a,1\n02/02/2026 08:01,b,2\n');
  expect(records[0]).toMatchObject({ Time: `${Date.parse('2026-02-02T08:00:00Z')}000000` });
});

test('a totals row does not change the inferred mapping', () => {
  const rows = [1, 2, 3, 4].map((n) => `2026-12-18 08:0${n},press-${n % 2},${n}\n`).join('');
  const { records } = readText(`time,machine,parts\n${rows}Total,,10\n`);
  expect(records[0]).toMatchObject({ Dimensions: [{ Name: 'machine', Value: 'press-1' }] });
});

test('each column of numbers has the decimal mark that its own values show', () => {
  const text =
    'time;site;bar;parts;weight\n' +
    '2026-12-18 08:00;a;1,25;1250.0;1.375\n2026-12-18 08:01;b;1,5;980.0;2.5\n';
  expect(readText(text).records[0]).toMatchObject({
    Dimensions: [{ Name: 'site', Value: 'a' }],
    MeasureValues: [
      { Name: 'bar', Value: '1.25', Type: 'DOUBLE' },
      { Name: 'parts', Value: '1250.0', Type: 'DOUBLE' },
      { Name: 'weight', Value: '1.375', Type: 'DOUBLE' },
    ],
  });
});

test('a column without any number is skipped, however its cells are marked', () => {
  const { records } = readText('time,site,t,co2\n2026-12-18,a,1.5,NA\n2026-12-19,b,2,NaN\n');
  expect(records[0]).toMatchObject({
    Dimensions: [{ Name: 'site' }],
    MeasureValues: [{ Name: 't' }],
  });
});

test.each(['MM', '9999', '-999.9', 'unknown'])(
  'a column that has only the declared marker %s is empty',
  (marker) => {
    const text = `time,buoy,wind,gust\n2026-12-18,a,1.5,${marker}\n2026-12-19,a,2,${marker}\n`;
    expect(readText(text, { missing: [marker] }).guess).toMatchObject({
      decisions: [{}, {}, {}, { column: 'gust', role: 'ignored' }],
    });
  },
);

test('declared markers hide neither the time nor the decimal mark', () => {
  const rows = ['MM;MM', 'MM;MM', 'MM;MM', '2026-12-18;1,5', '2026-12-19;2.125,5'];
  const { records } = readText(`time;v\n${rows.join('\n')}\n`.replace('\n', '\n2026-12-17;1\n'), {
    missing: ['mm'],
  });
  expect(records.at(-1)).toMatchObject({ MeasureValues: [{ Value: '2125.5', Type: 'DOUBLE' }] });
});

test.each(['1962-0#', '1962/0#', '1962M0#', '0#/1962'])('months such as %s are times', (form) => {
  const [january, february] = ['1', '2'].map((month) => form.replace('#', month));
  expect(readText(`Month,milk\n${january},589\n${february},561\n`).records[1]).toMatchObject({
    Time: `${Date.parse('1962-02-01T00:00:00Z')}000000`,
  });
  // Beside a more exact time, a month is a label.
  const { records } = readText(`date,at,n\n${january},2026-12-18,1\n${february},2026-12-19,2\n`);
  expect(records[0]).toMatchObject({ Dimensions: [{ Name: 'date', Value: january }] });
});

test('a month may have a name, but a word that begins like one is none', () => {
  expect(readText('when,n\nJan 1962,1\nFebruary 1962,2\nMar-1962,3\n').records[2]).toMatchObject({
    Time: `${Date.parse('1962-03-01T00:00:00Z')}000000`,
  });
  expect(readText('what,n\nMarket 2024,1\nMarket 2025,2\n').guess).toHaveProperty('questions');
});

test('empty strings are omitted from measures, because WriteRecords would reject them', () => {
  const mapping = {
    time: { column: 'time', format: 'iso' },
    dimensions: { site: 'site' },
    measureName: { value: 'm' },
    measures: {
      note: { column: 'note', type: 'varchar' },
      n: { column: 'n', type: 'bigint' },
    },
    isExact: true,
  } as const;
  const builder = new RecordBuilder(mapping, ['time', 'site', 'note', 'n']);
  expect(builder.build(['2026-12-18', '', '', '1'])).toMatchObject({
    Dimensions: [{ Name: 'site', Value: '' }],
    MeasureValues: [
      { Name: 'note', Value: '' },
      { Name: 'n', Value: '1' },
    ],
  });
  expect(builder.build(['2026-12-18', 'a', '', null])).toMatchObject({
    MeasureValues: [{ Name: 'note', Value: '' }],
  });
});

test('an infinite number is a number, and not a string', () => {
  const { records } = readText(
    'time,site,t\n2026-12-18,a,inf\n2026-12-19,b,-inf\n2026-12-20,a,1\n',
  );
  expect(records).toMatchObject(
    ['Infinity', '-Infinity', '1'].map((Value) => ({ MeasureValues: [{ Value, Type: 'DOUBLE' }] })),
  );
});

test('a list of states has their last text as the value', () => {
  const { records } = readText('time,door,state\n2026-12-18,a,open\n2026-12-19,b,closed\n');
  expect(records[0]).toMatchObject({
    Dimensions: [{ Name: 'door', Value: 'a' }],
    MeasureValues: [{ Name: 'state', Value: 'open', Type: 'VARCHAR' }],
  });
  const hints = { dimensions: { what: 'what' } };
  expect(
    readText('time,what,who\n2026-12-18,on,a\n2026-12-19,off,a\n', hints).records[0],
  ).toMatchObject({
    Dimensions: [{ Name: 'what', Value: 'on' }],
    MeasureValues: [{ Name: 'who', Value: 'a' }],
  });
});

test('a letter among digits is not read as an exponent', () => {
  const { records } = readText('time,part,n\n2026-12-18,1E5,1\n2026-12-19,2E7,2\n');
  expect(records[0]).toMatchObject({ Dimensions: [{ Name: 'part', Value: '1E5' }] });
});

test('numeric identifiers are kept as written', () => {
  const { records } = readText('time,article,n\n2026-12-18,0071,1\n2026-12-19,1200,2\n');
  expect(records[0]).toMatchObject({ Dimensions: [{ Name: 'article', Value: '0071' }] });
});

test('zoned times are converted, and separate date and time columns are combined', () => {
  const text = 'Datum;Uhrzeit;Ort;Wert\n01.07.2026;12:00;Köln;1,5\n25.12.2026;12:00;Köln;2,5\n';
  const { records } = readText(text, { time: { zone: 'Europe/Berlin' } });
  expect(records).toMatchObject([
    { Time: `${Date.parse('2026-07-01T10:00:00Z')}000000` },
    { Time: `${Date.parse('2026-12-25T11:00:00Z')}000000` },
  ]);
});

test('trailing decimal zeros do not change a numeric dimension', () => {
  const names = (ids: readonly string[], separator = ',') => {
    const rows = ids.map((id, at) => [`2026-12-18 08:0${at}`, id, '1'].join(separator));
    const head = ['time', 'device_id', 'n'].join(separator);
    const { records } = readText([head, ...rows].join('\n'));
    return records.map((record) =>
      typeof record === 'string' ? record : record.Dimensions.map(({ Value }) => Value).join(),
    );
  };
  const plain = ['1001', '1002', '1001', '1003'];
  expect(names(plain)).toEqual(plain);
  expect(names(plain.map((id) => `${id}.0`))).toEqual(plain);
  expect(
    names(
      plain.map((id) => `${id},0`),
      ';',
    ),
  ).toEqual(plain);
  expect(names(['1001.0', 'spare', '1002.0', '1001', '1003.00', '1004.0'])).toEqual([
    '1001',
    'spare',
    '1002',
    '1001',
    '1003',
    '1004',
  ]);
  // A version is no number, and 1.5 no name.
  expect(
    readText('time,version,n\n2026-12-18,1.0,1\n2026-12-19,2.0,2\n', {
      dimensions: { version: 'version' },
    }).records[0],
  ).toMatchObject({ Dimensions: [{ Name: 'version', Value: '1.0' }] });
  expect(names(['1.5', '2.0', '3.5', '1.0'])[0]).toBe('readings');
});

test('commas that may be thousands separators next to a decimal comma prompt a question', () => {
  const text = (counts: readonly string[]) =>
    'time;site;bar;parts\n' +
    counts.map((count, at) => `2026-12-18 08:0${at};a;1,${at + 1}5;${count}\n`).join('');
  const parts = (counts: readonly string[], hints?: Partial<MappingHints>) => {
    const { guess, records } = readText(text(counts), hints);
    if ('questions' in guess) return guess.questions;
    return records.map((record) =>
      typeof record === 'string' ? record : record.MeasureValues?.[1]?.Value,
    );
  };
  const open = ['1,250', '999', '12,345'];
  expect(parts(open)).toMatchObject([
    { about: 'decimal', column: 'parts', place: { line: 2, text: '1,250' }, choices: ['.', ','] },
  ]);
  expect(parts(open, { decimal: '.' })).toEqual(['1250', '999', '12345']);
  expect(parts(open, { decimal: ',' })).toEqual(['1.250', '999', '12.345']);
  expect(parts(['1,250', '1,250,000', '999'])).toEqual(['1250', '1250000', '999']);
  expect(parts(['1,250', '1,5', '999'])).toEqual(['1.250', '1.5', '999']);
  expect(parts(['1,250', '0', '2,125'])).toEqual(['1.250', '0', '2.125']);
});
