/** Headers, annotations, wide tables and partitions, from the bytes of a file to its records. */
import { describe, expect, test } from 'vitest';
import { storeOf, zipOf } from '../../../test/support/inputs/packed-files.ts';
import { TextDecoding } from '../../codecs/text/text-encoding.ts';
import type { Mapping } from '../infer/mapping.ts';
import { readRows } from '../read/read-file.ts';
import type { IgnoredInput } from '../read/rows.ts';
import {
  columnsOf,
  describeIgnored,
  openSources,
  type SourceHints,
  scanMappedFiles,
  surveyFiles,
  surveyMapping,
} from '../send/api.ts';

/** Surveys a file and reads it again, as an import does. Rows are objects without their nulls. */
async function read(content: string | Uint8Array, hints: SourceHints = {}, path = 'a.csv') {
  const store = storeOf(Buffer.from(content));
  const skipped: IgnoredInput[] = [];
  const survey = await surveyFiles(store, await openSources(store, { path }, hints, skipped));
  const rows: (Record<string, string | null> | string)[] = [];
  let declared = {};
  for (const file of survey.files) {
    const found = await readRows(store, file, { decoding: new TextDecoding() });
    for await (const some of found.rows) {
      for (const { cells, fault } of some) {
        const entries = cells.map((cell, at) => [found.columns[at], cell]);
        rows.push(fault ?? Object.fromEntries(entries.filter(([name, cell]) => name && cell)));
      }
    }
    declared = Object.fromEntries(found.facts.declared ?? []);
  }
  const ignored = describeIgnored([...skipped, ...survey.ignored], true);
  return { rows, ignored, declared, survey, file: survey.files[0]! };
}

const [T1, T2, T3] = ['2026-12-18 08:00', '2026-12-18 09:00', '2026-12-18 10:00'];
const FIRST = `time,a,b\n${T1},1,2\n${T2},3,4\n`;

describe('a repeated header is matched by name', () => {
  test.each([
    ['time,b,a', `${T3},6,5`, { a: '5', b: '6' }],
    ['B,A,Time', `6,5,${T3}`, { a: '5', b: '6' }],
    ['time,b', `${T3},6`, { b: '6' }],
    ['Restarted\ntime,co2,a,b\n,ppm,V,V', `${T3},7,5,6`, { a: '5', b: '6', co2: '7' }],
  ])('%j', async (header, row, values) => {
    const { rows, file } = await read(`${FIRST}${header}\n${`${row}\n`.repeat(9)}`);
    expect(rows).toHaveLength(11);
    expect(rows[0]).toEqual({ time: T1, a: '1', b: '2' });
    expect(rows[10]).toEqual({ time: T3, ...values });
    expect(columnsOf(file)).toEqual(expect.arrayContaining(Object.keys(values)));
  });
});

test('a list has units below a repeated header only if it has them below the first', async () => {
  const keysOf = async (header: string, below: string) => {
    const { rows } = await read(`${header}1,5\n2,6\n${header}${below}4,7\n`, { isList: true });
    return rows.map((row) => Object.values(row)[0]);
  };
  expect(await keysOf('device,kw\n', 'max,\n')).toEqual(['1', '2', 'max', '4']);
  expect(await keysOf('device,kw\n,kW\n', '')).toEqual(['1', '2', '4']);
});

describe('a different table is reported, and can be selected', () => {
  test.each([
    ['time,volts,amps', `${T3},230,2`],
    ['Start,volts,amps', `${T3},230,2`],
    ['alarm,since', `hot,${T3}`],
  ])('%s', async (header, row) => {
    const text = `${FIRST}\n${header}\n${`${row}\n`.repeat(9)}`;
    await expect(read(text)).rejects.toThrow('Line 5 begins a longer table than line 1');
    expect((await read(`${FIRST}\n${header}\n${row}\n`)).rows).toHaveLength(2);
    const { rows, ignored } = await read(text, { headerLines: [1, 1] });
    expect(rows).toHaveLength(2);
    expect(ignored).toEqual([
      '10 lines from line 5 of a.csv: a different table (override with --header-line 5)',
    ]);
    const second = await read(text, { headerLines: [5, 5] });
    expect(second.rows).toHaveLength(9);
    expect(columnsOf(second.file)).toEqual(header.split(','));
  });

  test('beyond the sample', async () => {
    const text = `${FIRST}${`${T3},5,6\n`.repeat(15_000)}\nat;n\n${T1};7\n`.replaceAll(
      '\n',
      '\r\n',
    );
    const { rows } = await read(text, { headerLines: [15_005, 15_005] });
    expect(rows).toEqual([{ at: T1, n: '7' }]);
  });

  test('or asked about, if its header can be a row', async () => {
    const text = `${FIRST}Start,volts,amps\n${T3},230,2\n`;
    await expect(read(text)).rejects.toThrow('a.csv: Line 4 can be a row, or the header of');
    expect((await read(text, { rowLines: [2, 3] })).rows).toHaveLength(2);
    expect((await read(text, { rowLines: [2] })).rows).toHaveLength(4);
  });

  test('also after an empty line in a list, whose rows need no date', async () => {
    const text = 'date,device\n2024-01-09,gw-0\n\nspare,gw-1\n2024-01-10,gw-2\n';
    await expect(read(text, { isList: true })).rejects.toThrow('Line 4 can be a row, or the');
    expect((await read(text, { isList: true, rowLines: [2] })).rows).toHaveLength(3);
  });

  test('but a message between two rows is no header', async () => {
    const { rows, ignored } = await read(`${FIRST}ERROR,sensor,unplugged\n${T3},5,6\n`);
    expect([rows.length, ignored]).toEqual([4, []]);
  });
});

test.each([
  [
    'Price,Close,Close,Volume,Volume\nTicker,A,B,A,B\nDate,,,,',
    'Date,Close_A,Close_B,Volume_A,Volume_B',
  ],
  ['Price,Open,High,Low,Close\nTicker,A,A,A,A\nDate,,,,', 'Date,Open_A,High_A,Low_A,Close_A'],
  [',In,,Out,\ntime,temp,rh,temp,rh', 'time,In_temp,In_rh,Out_temp,Out_rh'],
  ['time,In,,Out,\n,temp,rh,temp,rh', 'time,In_temp,In_rh,Out_temp,Out_rh'],
  ['time,flow,flow,level,rain\n,l/s,m3/h,m,mm', 'time,flow_l/s,flow_m3/h,level,rain'],
  ['Plant 7,,,,\ntime,a,b,c,d\n,V,V,A,A', 'time,a,b,c,d'],
  ['# gauge\ndatetime,a,b,c,d\n20d,14n,10s,5s,15s', 'datetime,a,b,c,d'],
])('the header %j has the names %s', async (header, names) => {
  const body = `${T1},1,2,3,4\n${T2},5,6,7,8\n`;
  const { rows } = await read(`${header}\n${body}${header}\n${body}`);
  expect(rows.map((row) => Object.keys(row).join())).toEqual(new Array(4).fill(names));
});

describe('the header is just above the longest run of rows', () => {
  const legend = Array.from({ length: 30 }, (_, at) => `Q${at} = a flag, if it was seen\n`).join(
    '',
  );
  const settings = Array.from({ length: 30 }, (_, at) => `setting ${at},${at}\n`).join('');
  test.each([
    ['a date and a time', 'Date,2026-12-19,\nTime,09:00:00,\nSerial,1234,\n\n'],
    ['a legend with commas', `${legend}V = 1, 2, 3, 4, 5, 6\nT = date (YYYY,MM,DD)\n\n`],
    ['more settings than rows', settings],
    ['a wider line that begins like a row', `${T3},7,8,9\n`],
    ['a line with a time and words', `${T3},exported by,admin\n`],
    ['a title as wide as the table', 'Date of export,plant,floor\nunknown\n\n'],
  ])('below %s', async (_, preamble) => {
    for (const separator of [',', ';']) {
      const { rows } = await read(preamble + FIRST.replaceAll(',', separator));
      expect(rows).toEqual([
        { time: T1, a: '1', b: '2' },
        { time: T2, a: '3', b: '4' },
      ]);
    }
  });

  test('also if it has no usual name for the time', async () => {
    const { rows } = await read(`Date,2026-12-19\nTime,09:00\nWhen,a\n${T1},1\n${T2},2\n`);
    expect(rows[0]).toEqual({ When: T1, a: '1' });
  });

  test('between blanks, below prose with commas', async () => {
    const text = '# Monthly means, in ppm\n# year month co2\n1958 3 315.7\n1958 4 317.5\n';
    expect((await read(text)).rows[1]).toEqual({ year: '1958', month: '4', co2: '317.5' });
  });

  test('unless a line above it is a row too', async () => {
    await expect(read(`${T3},5,6\n${FIRST}`)).rejects.toThrow('Use --header-line 2 to leave out');
    const station = 'Station,Lat,Lon\nWeir,52.1,7.3\ndevice,kw,parts\na,1.5,2\nb,2.5,3\n';
    await expect(read(station)).rejects.toThrow('Use --header-line 3 to leave out');
    const withLegend = station.replace('device', 'kw = power (mean, min, max, or 0)\ndevice');
    await expect(read(withLegend)).rejects.toThrow('Use --header-line 4 to leave out');
  });
});

describe('names are assigned to rows of another width', () => {
  const [first, second] = [
    { time: T1, a: '1' },
    { time: T2, a: '3' },
  ];
  test.each([
    ['with row names', `"time","a"\n"1","${T1}",1\n"2","${T2}",3\n`],
    ['with row names without quotes', `time,a\nx,${T1},1\ny,${T2},3\n`],
    ['with row names between blanks', `"time" "a"\n"1" ${T1} 1\n"2" ${T2} 3\n`],
    ['with a blank in the time', `time a\n${T1} 1\n${T2} 3\n`],
    ['behind a comment marker', `# time a\n"${T1}" 1\n"${T2}" 3\n`],
    ['behind a label', `#fields\ttime\ta\n${T1}\t1\n${T2}\t3\n`],
  ])('%s, also below a repeated header', async (_, text) => {
    expect((await read(text + text)).rows).toMatchObject([first, second, first, second]);
  });

  test('with a value that looks like a UTC offset', async () => {
    const { rows } = await read(`time depth\n${T1} -1000\n${T2} -1001\n`);
    expect(rows[0]).toEqual({ time: T1, depth: '-1000' });
  });

  test('with the row names of a list', async () => {
    const { rows } = await read('"mpg" "cyl"\n"Mazda RX4" 21 6\n"Valiant" 18.1 8\n');
    expect(rows[1]).toEqual({ column_1: 'Valiant', mpg: '18.1', cyl: '8' });
  });

  test.each([
    [`time,a\n${T1},1,2\n${T2},3,4\n`, '--header-line 1 --columns time,a,column_3 if the last'],
    ['id,a\n1,5,7\n2,6,8\n', '--columns column_1,id,a if the first values have no name'],
    [`time,a,b\n${T1},1\n${T2},3\n`, 'Use --short-rows if the rows lack their last values'],
    [`Plant,North,Hall\ntime,a\n${T1},1,2\n${T2},3,4\n`, 'Line 2 has 2 names, but the rows have 3'],
    ['date air temp\n2026-12-18 1\n2026-12-19 3\n', /2 values. Give each value a name with/],
  ])('but not without an explanation: %j', async (text, message) => {
    await expect(read(text)).rejects.toThrow(message);
  });

  test('nor with --short-rows, if the time would be under another name', async () => {
    const text = `id,time,a\n${T1},1\n${T2},3\n`;
    await expect(read(text, { hasShortRows: true })).rejects.toThrow('has 3 names, but the rows');
  });
});

describe('a line between blocks', () => {
  const blocks = (one: string, other: string) => `${one}\n${T1},1\n${T2},2\n\n${other}\n${T3},3\n`;
  test.each([
    ['Sensor,freezer\ntime,v', 'Sensor,oven\ntime,v'],
    ['Host,192.168.1.10\ntime,v', 'Host,192.168.2.10\ntime,v'],
    ['Probe,10-A-1\ntime,v', 'Probe,10-B-2\ntime,v'],
    ['Sensor,1\ntime,v', 'Sensor,2\ntime,v'],
    ['Sensor,freezer\ntime,v', 'Sensor,oven'],
    ['# Probe 2024\ntime,v', '# Probe 2025\ntime,v'],
    ['Freezer\ntime,v', 'Oven\ntime,v'],
    ['Freezer,north\ntime,v', 'Oven,south\ntime,v'],
    ['time,v', 'Oven\ntime,v'],
    ['time,v\n,°C', 'time,v\n,°F'],
  ])('stops the import if it differs from the first: %j, %j', async (one, other) => {
    const text = blocks(one, other);
    await expect(read(text)).rejects.toThrow('may begin a block of another series');
    const firstLine = one.split('\n').length + 1;
    expect((await read(text, { rowLines: [firstLine] })).rows).toHaveLength(3);
    expect((await read(text, { rowLines: [firstLine, firstLine + 1] })).rows).toHaveLength(2);
  });

  test('is ignored if only its date differs', async () => {
    const top = (day: string) => `Sensor,oven\nExported,${day}\ntime,v\n,°C`;
    const { rows, ignored } = await read(blocks(top(T1), top(T3)));
    expect(rows).toHaveLength(3);
    expect(ignored).toContain('line 10 of a.csv: repeated header');
  });
});

test('a declared marker makes no row a line of units', async () => {
  const { rows } = await read('unit,rain\nm,MM\nfeet,1\nmiles,3\n', { missing: ['MM'] });
  expect(rows).toHaveLength(3);
});

test('units may be a comment, like the header above them', async () => {
  const { rows } = await read('#YY MM DD WSPD\n#yr mo dy m/s\n2026 12 18 5.5\n2026 12 19 6.5\n');
  expect(rows).toMatchObject([{ YY: '2026', WSPD: '5.5' }, { WSPD: '6.5' }]);
});

test.each([
  ['# All times are in CET', { zone: '+01:00' }],
  ['UTC offset,-5', { zone: '-05:00' }],
  ['Time zone: UTC+5.5', { zone: '+05:30' }],
  ['Time zone: (UTC-03:30) Newfoundland', { zone: '-03:30' }],
  [
    'latitude,utc_offset_seconds,timezone,timezone_abbreviation\n52.5,3600,Europe/Berlin,CET\n',
    { zone: 'Europe/Berlin' },
  ],
  ['Time zone: local', { unclearZone: 'local' }],
  ['Export time: 2026-12-19 08:00 CET', {}],
])('the preamble %j states %j', async (preamble, stated) => {
  const { zone, unclearZone, columns } = (await read(`${preamble}\n${FIRST}`)).file.layout!;
  expect({ zone, unclearZone, columns }).toEqual({ columns: ['time', 'a', 'b'], ...stated });
});

describe('a table with a column for each time of day', () => {
  const wide = (names: readonly string[]) =>
    `meter,date,${names}\n${[18, 19].map((day) => `a,2026-12-${day},${names.map((_, at) => `${at}.5`)}\n`).join('')}`;
  const numbered = (prefix: string, length: number) =>
    Array.from({ length }, (_, at) => `${prefix}${at + 1}`);
  const guessOf = async (text: string) =>
    surveyMapping((await read(text)).survey, {
      table: [],
      measureName: 'm',
      hints: { time: { zone: 'UTC' }, dimensions: {}, measures: {}, skipped: [] },
    });

  test('is unpivoted, and a last column 00:00 ends the day', async () => {
    const text = wide(['08:00', '16:00', '00:00']);
    const { rows } = await read(text);
    expect(rows).toHaveLength(6);
    expect(rows[2]).toEqual({ meter: 'a', date: '2026-12-18', time_of_day: '24:00', value: '2.5' });
    expect(await guessOf(text)).toMatchObject({
      mapping: { time: { column: 'date', clock: 'time_of_day' } },
    });
    expect((await read(text, { unpivots: false })).rows).toHaveLength(2);
  });

  test('has half-hours if there are 48, and raises a question if there are 24', async () => {
    for (const prefix of ['HH', '']) {
      expect(await guessOf(wide(numbered(prefix, 48)))).toMatchObject({
        mapping: { time: { clock: 'period' } },
      });
    }
    expect(await guessOf(wide(numbered('H', 24)))).toHaveProperty('questions');
  });

  test('stays wide for a mapping that names those columns', async () => {
    const text = wide(['00:00', '08:00', '16:00']);
    const mapping: Mapping = {
      time: { column: 'date', format: 'iso' },
      dimensions: {},
      measureName: 'meter',
      measures: { morning: { column: '08:00', type: 'double' } },
    };
    const { files } = await scanMappedFiles(
      storeOf(Buffer.from(text)),
      [(await read(text)).file],
      mapping,
    );
    expect(files.flatMap(columnsOf)).toContain('08:00');
  });
});

describe('InfluxDB annotations are obeyed', () => {
  const TIME = '2026-12-18T08:00:00Z';

  test('in query results', async () => {
    const table = (type: string, value: string) =>
      `#group,false,false,false,false,true\n#datatype,string,long,dateTime:RFC3339,${type},string\n` +
      `#default,_result,,,,007\n,result,table,_time,_value,host\n,,0,${TIME},${value},\n\n`;
    const { rows, declared, ignored } = await read(
      table('double', '1') + table('string', ' 1.10') + table('long', '3'),
    );
    expect(rows).toMatchObject([
      { _value: '1', host: '007' },
      { _value_string: ' 1.10' },
      { _value_long: '3' },
    ]);
    expect(declared).toMatchObject({
      _time: { type: 'timestamp', role: 'time' },
      _value: { type: 'double', role: 'measure' },
      _value_string: { type: 'varchar', role: 'measure' },
      _value_long: { type: 'bigint', role: 'measure' },
      host: { type: 'varchar', role: 'dimension' },
    });
    expect(ignored).toEqual([]);
  });

  test.each([
    '#datatype tag,"double:,.",boolean,ignored,dateTime:02.01.2006\n#default 7\nid,v,ok,x,at',
    'id|tag|7,"v|double:,.",ok|boolean,x|ignored,at|dateTime:02.01.2006',
  ])('in the input of influx write: %j', async (header) => {
    const { rows, declared, ignored } = await read(
      `#constant measurement,cpu\n#constant tag,site,a\n${header}\n,"1.200,5",t,note,01.02.2026\n`,
    );
    expect(rows).toEqual([
      {
        _measurement: 'cpu',
        site: 'a',
        id: '7',
        v: '1200.5',
        ok: 'true',
        at: '2026-02-01T00:00:00',
      },
    ]);
    expect(declared).toMatchObject({
      _measurement: { role: 'measure_name' },
      id: { role: 'dimension' },
      v: { role: 'measure', type: 'double' },
      at: { role: 'time' },
    });
    expect(ignored).toHaveLength(1);
  });
});

test('partition directories in an archive become columns, and other entries are listed', async () => {
  const json = `{"time":"${T1}"}\n{"time":"${T2}","n":1}\n`;
  const { rows, ignored, file } = await read(
    zipOf({
      'site=K%C3%B6ln%2F100%/part-0': json,
      'site=__HIVE_DEFAULT_PARTITION__/part-0.json': json,
      _SUCCESS: '',
      README: 'Readings of plant 7.\n',
    }),
    {},
    'all.zip',
  );
  expect(file.partitionColumns).toEqual(['site']);
  expect([rows[1], rows[3]]).toEqual([
    { site: 'Köln/100%', time: T2, n: '1' },
    { time: T2, n: '1' },
  ]);
  expect(ignored).toEqual([
    expect.stringMatching(/^all.zip\/_SUCCESS: /),
    expect.stringMatching(/^all.zip\/README: /),
  ]);
});
