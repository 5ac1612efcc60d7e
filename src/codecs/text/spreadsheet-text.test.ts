import { expect, test } from 'vitest';
import { LinePoints } from '../../import/read/line-points.ts';
import { pastedValue, reportedRow, spreadsheetLine } from './spreadsheet-text.ts';

const columnsOf = (...types: string[]) => types.map((type) => ({ name: 'c', type }));

test.each(['=1+1', '+1', '-1', '@SUM(A1)', '\tx', '\rx', '\nx', '  =1', '＝1'])(
  'the string %j gets an apostrophe',
  (text) => {
    expect(spreadsheetLine([text], ',', columnsOf('varchar')).replace(/^"/, '')).toContain(
      `'${text}`,
    );
    expect(spreadsheetLine([text], '\t')).toMatch(/^"?'/);
    expect(pastedValue(text, 'varchar')).toMatch(/^'/);
  },
);

test('finite numbers keep their sign, and other values that start with one become text', () => {
  const columns = columnsOf('double', 'bigint', 'integer', 'double', 'interval day to second');
  const row = ['-1.5E-7', '-9223372036854775808', null, '-Infinity', '-1 00:00:00.000000000'];
  expect(spreadsheetLine(row, ',', columns)).toBe(
    "-1.5E-7,-9223372036854775808,,'-Infinity,'-1 00:00:00.000000000\n",
  );
  expect(pastedValue('-1.5', 'double')).toBe('-1.5');
});

test('fields with a separator are quoted, and are otherwise unchanged', () => {
  const row = ['a-b', 'a;b', 'a,b', 'a\tb', '"', "'a"];
  expect(spreadsheetLine(row, ',')).toBe('a-b,"a;b","a,b","a\tb","""",\'a\n');
  expect(spreadsheetLine(row, '\t')).toBe('a-b\ta;b\ta,b\t"a\tb"\t""""\t\'a\n');
});

test('a pasted value cannot start a formula in a neighbouring cell, or inside quotes', () => {
  expect(pastedValue('a\t=1\n@b\nc=d')).toBe("a\t'=1\n'@b\nc=d");
  expect(pastedValue('"=1+1"')).toBe('\'"=1+1"');
});

test('a reported row does not start like a formula, and keeps its values', () => {
  expect(reportedRow(['=1+1', '-2', null])).toBe('"=1+1",-2,');
  expect(reportedRow(['=SUM(1,2)', 'b'])).toBe('"=SUM(1,2)",b');
  expect(reportedRow(['a', '=1'])).toBe('a,=1');
  const line = '-cpu,host=a load=1 1790000000000000000';
  expect(reportedRow(line)).toBe(` ${line}`);
  const recordOf = (text: string) => {
    const points = new LinePoints('ns');
    points.add(new TextEncoder().encode(`${text}\n`));
    points.end();
    return points.next()?.record;
  };
  expect(recordOf(reportedRow(line))).toEqual(recordOf(line));
  expect(recordOf(line)).toMatchObject({ MeasureName: '-cpu' });
});
