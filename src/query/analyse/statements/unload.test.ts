/** Tests how the target and the options of UNLOAD are read, and which of them are refused. */
import { expect, test } from 'vitest';
import { TEST_SCHEMA } from '../../../../test/support/sql/test-schema.ts';
import { parseStatement } from '../../parse/api.ts';
import { analyse, type Unload } from '../api.ts';

function unload(sql: string): Unload {
  const statement = analyse(parseStatement(sql), TEST_SCHEMA);
  if (statement.kind !== 'unload') throw new Error(`${sql} is no UNLOAD`);
  return statement.unload;
}

const HOSTS = 'SELECT time, host, measure_name FROM db.cpu';

function withOptions(options: string, query = HOSTS): Unload {
  return unload(`UNLOAD (${query}) TO 's3://b/f' WITH (${options})`);
}

test('without options the result is compressed CSV', () => {
  expect(unload(`UNLOAD(${HOSTS}) TO 's3://my_bucket'`)).toEqual({
    bucket: 'my_bucket',
    prefix: '',
    format: 'CSV',
    isCompressed: true,
    partitionColumns: 0,
    delimiter: ',',
    escapedBy: '\\',
    hasHeader: false,
    fileBytesMax: 78 * 1024 ** 3,
  });
});

test.each([
  ['s3://b/a', 'a/'],
  ['s3://b/a/', 'a/'],
  ['S3://b/a/b c', 'a/b c/'],
  ['s3://b/', ''],
])('the key prefix of %s is "%s"', (target, prefix) => {
  expect(unload(`UNLOAD (${HOSTS}) TO '${target}'`)).toMatchObject({ bucket: 'b', prefix });
});

test.each([
  [`format = 'parquet', compression = 'none'`, { format: 'PARQUET', isCompressed: false }],
  [`FORMAT='CSV', include_header='true'`, { format: 'CSV', hasHeader: true }],
  [`partitioned_by = ARRAY ['Host', 'measure_name']`, { partitionColumns: 2 }],
  [`partitioned_by = ARRAY[measure_name]`, { partitionColumns: 1 }],
  [`field_delimiter = '\t', escaped_by = '"'`, { delimiter: '\t', escapedBy: '"' }],
  [String.raw`field_delimiter = '\t', escaped_by = '\'`, { delimiter: '\t', escapedBy: '\\' }],
  [`max_file_size = '4.9GB'`, { fileBytesMax: Math.round(4.9 * 1024 ** 3) }],
  [`max_file_size = '16 mb'`, { fileBytesMax: 16 * 1024 ** 2 }],
  [`encryption = 'SSE_KMS', kms_key = 'a-key'`, { encryptionOption: 'SSE_KMS', kmsKeyId: 'a-key' }],
])('accepts the options %s', (options, expected) => {
  expect(withOptions(options)).toMatchObject(expected);
});

test.each([
  ["colour = 'red'", "line 1:74: UNLOAD has no option 'colour', only partitioned_by,"],
  ["format = 'CSV', FORMAT = 'CSV'", "Option 'format' specified more than once"],
  ["format = 'ORC'", "The value of format must be 'CSV' or 'PARQUET'"],
  ['format = 1', 'The value of format must be a string'],
  ["partitioned_by = 'host'", 'The value of partitioned_by must be an array of column names'],
  ["partitioned_by = ARRAY['rack']", 'Partition columns [rack] not present in schema'],
  [
    "partitioned_by = ARRAY['measure_name', 'host']",
    'Partition keys must be the last columns in the table and in the same order as the table ' +
      'properties: [measure_name, host]',
  ],
  [
    "partitioned_by = ARRAY['time', 'host', 'measure_name']",
    'Table contains only partition columns',
  ],
  ["field_delimiter = '||'", 'The value of field_delimiter must be one ASCII character'],
  ["field_delimiter = 'ü'", 'The value of field_delimiter must be one ASCII character'],
  [`field_delimiter = '"'`, 'The field delimiter must differ from the quote'],
  ["escaped_by = ','", 'The field delimiter must differ from the quote'],
  ["max_file_size = '15MB'", "The value of max_file_size must be a size from '16MB' to '78GB'"],
  ["max_file_size = '79GB'", "The value of max_file_size must be a size from '16MB' to '78GB'"],
  ["include_header = 'yes'", "The value of include_header must be 'FALSE' or 'TRUE'"],
])('rejects the options %s', (options, message) => {
  expect(() => withOptions(options)).toThrow(message);
});

test('rejects columns that the output files cannot hold', () => {
  expect(() => withOptions("format = 'CSV'", 'SELECT NULL AS n')).toThrow(
    "UNLOAD does not support the type unknown of column 'n'",
  );
  expect(() => withOptions("format = 'CSV'", "SELECT ARRAY[TIME '01:00'] AS t")).toThrow(
    "UNLOAD does not support the type time of column 't'",
  );
  const twice = 'SELECT host, time, host FROM db.cpu';
  expect(withOptions("format = 'CSV'", twice).format).toBe('CSV');
  expect(() => withOptions("format = 'PARQUET'", twice)).toThrow(
    "Column name 'host' specified more than once",
  );
  const list = 'SELECT 1 AS a, ARRAY[1] AS b';
  expect(() => withOptions("partitioned_by = ARRAY['b']", list)).toThrow(
    'Unsupported type [array(integer)] for partition: b',
  );
});

test('reports which component of the object key is too long for S3', () => {
  const end = 'will exceed the S3 allowed key length. See documentation for more details.';
  const long = 'x'.repeat(1000);
  const short = 'x'.repeat(500);
  const target = (directory: string, column: string) => () =>
    unload(
      `UNLOAD (SELECT 1 AS a, 2 AS ${column}) TO 's3://b/${directory}' ` +
        `WITH (partitioned_by = ARRAY['${column}'])`,
    );
  const key = 'UNLOAD result file key when using';
  expect(target(long, 'y')).toThrow(
    `${key} the S3 prefix [${long}/] provided in the destination ${end}`,
  );
  expect(target('y', long)).toThrow(`${key} partitioned_by [${long}] ${end}`);
  expect(target(short, short)).toThrow(
    `${key} the S3 prefix [${short}/] along with the partitioned_by [${short}] ${end}`,
  );
});

test('rejects targets that are not a prefix in a bucket', () => {
  expect(() => unload(`UNLOAD (${HOSTS}) TO '/tmp/x'`)).toThrow(
    "line 1:57: The target of UNLOAD must have the form 's3://bucket/folder', not '/tmp/x'",
  );
});
