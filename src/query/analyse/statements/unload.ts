/**
 * UNLOAD: parses its target and options, and validates them against the result columns.
 *
 *     UNLOAD (SELECT value, region, host …) TO 's3://bucket/folder' WITH (partitioned_by = …)
 *                           └─ partitions ─┘       └bucket┘└prefix┘
 *
 * Option names, and keywords such as 'csv', are case-insensitive. CSV options have no effect on
 * Parquet.
 */

import { type ServiceError, validation } from '../../../base/errors.ts';
import { BUCKET_KEY_BYTES_MAX } from '../../../base/limits/buckets.ts';
import {
  UNLOAD_MAX_FILE_BYTES_MAX,
  UNLOAD_MAX_FILE_BYTES_MIN,
  UNLOAD_NAME_BYTES,
} from '../../../base/limits/unload.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type * as ast from '../../parse/ast.ts';
import { analysisError } from '../errors.ts';
import { sameName } from '../scope.ts';
import { displayType, innerTypes, type ResultColumn, type SqlType } from '../types.ts';

export interface Unload {
  readonly bucket: string;
  /** The key prefix in the bucket: empty, or ending with a slash. */
  readonly prefix: string;
  readonly format: 'CSV' | 'PARQUET';
  readonly isCompressed: boolean;
  /** The number of columns by which the rows are partitioned. They are the last ones. */
  readonly partitionColumns: number;
  /** One ASCII character each. */
  readonly delimiter: string;
  readonly escapedBy: string;
  readonly hasHeader: boolean;
  readonly fileBytesMax: number;
  /** Present only if the statement has these options. */
  readonly encryptionOption?: 'SSE_S3' | 'SSE_KMS';
  readonly kmsKeyId?: string;
}

type Options = ReadonlyMap<string, ast.UnloadOption>;

const OPTIONS: ReadonlySet<string> = new Set([
  'partitioned_by',
  'format',
  'compression',
  'encryption',
  'kms_key',
  'field_delimiter',
  'escaped_by',
  'include_header',
  'max_file_size',
]);

const QUOTE = '"';
const MAX_FILE_SIZE = /^\s*(\d+(?:\.\d+)?|\.\d+)\s*(MB|GB)\s*$/i;
const UNIT_BYTES: Readonly<Record<string, number>> = { MB: 1024 ** 2, GB: 1024 ** 3 };

export function analyseUnload(statement: ast.Unload, columns: readonly ResultColumn[]): Unload {
  for (const { name, type } of columns) checkType(name, type, statement.query.at);
  const options = optionsOf(statement);
  const { bucket, prefix } = targetOf(statement.target);
  const partitions = partitionNames(options.get('partitioned_by'));
  checkPartitions(partitions, columns, options.get('partitioned_by') ?? statement);
  checkKeyLength(prefix, partitions);
  const format = choice(options.get('format'), ['CSV', 'PARQUET']);
  if (format === 'PARQUET') checkNames(columns, statement.query.at);
  const encryption = options.get('encryption');
  const kmsKey = options.get('kms_key');
  return {
    bucket,
    prefix,
    format,
    isCompressed: choice(options.get('compression'), ['GZIP', 'NONE']) === 'GZIP',
    partitionColumns: partitions.length,
    ...charactersOf(options),
    hasHeader: choice(options.get('include_header'), ['FALSE', 'TRUE']) === 'TRUE',
    fileBytesMax: fileBytesMax(options.get('max_file_size')),
    ...(encryption && { encryptionOption: choice(encryption, ['SSE_S3', 'SSE_KMS']) }),
    ...(kmsKey && { kmsKeyId: textOf(kmsKey) }),
  };
}

function optionsOf({ options }: ast.Unload): Options {
  const named = new Map<string, ast.UnloadOption>();
  for (const option of options) {
    const name = option.name.name.toLowerCase();
    if (!OPTIONS.has(name)) {
      throw analysisError(
        option.at,
        `UNLOAD has no option '${name}', only ${[...OPTIONS].join(', ')}`,
      );
    }
    if (named.has(name))
      throw analysisError(option.at, `Option '${name}' specified more than once`);
    named.set(name, option);
  }
  return named;
}

function targetOf({ value, at }: ast.StringLiteral): Pick<Unload, 'bucket' | 'prefix'> {
  const [, bucket, directory = ''] = /^s3:\/\/([^/]+)(?:\/(.*))?$/is.exec(value) ?? [];
  if (bucket === undefined) {
    throw analysisError(
      at,
      `The target of UNLOAD must have the form 's3://bucket/folder', not '${value}'`,
    );
  }
  return {
    bucket,
    prefix: directory === '' || directory.endsWith('/') ? directory : `${directory}/`,
  };
}

/** Rejects types that the files cannot represent, at any nesting depth in a column. */
function checkType(name: string, type: SqlType, at: ast.Position): void {
  if (type.kind === 'time' || type.kind === 'unknown') {
    throw analysisError(
      at,
      `UNLOAD does not support the type ${displayType(type)} of column '${name}'`,
    );
  }
  for (const inner of innerTypes(type)) checkType(name, inner, at);
}

/** Readers find the columns of a Parquet file by their names. */
function checkNames(columns: readonly ResultColumn[], at: ast.Position): void {
  const names = new Set<string>();
  for (const { name } of columns) {
    if (names.has(name)) throw analysisError(at, `Column name '${name}' specified more than once`);
    names.add(name);
  }
}

// --- partitions ---

function partitionNames(option: ast.UnloadOption | undefined): readonly string[] {
  if (option === undefined) return [];
  const { value } = option;
  if (value.kind !== 'array') throw notA(option, "an array of column names, as ARRAY['region']");
  return value.items.map((item) => {
    // Some examples of AWS have the names without quotes.
    if (item.kind === 'identifier') return item.name;
    if (item.kind !== 'string-literal')
      throw analysisError(item.at, 'The name of a column is expected');
    return item.value;
  });
}

/** The error messages are those of Presto, from which Timestream's language derives. */
function checkPartitions(
  names: readonly string[],
  columns: readonly ResultColumn[],
  { at }: ast.UnloadOption | ast.Unload,
): void {
  const unknown = names.filter((name) => !columns.some((column) => sameName(column.name, name)));
  if (unknown.length > 0) {
    throw analysisError(at, `Partition columns [${unknown.join(', ')}] not present in schema`);
  }
  const last = columns.slice(columns.length - names.length);
  if (!names.every((name, i) => sameName(last[i]?.name ?? '', name))) {
    const rule = 'Partition keys must be the last columns in the table and in the same order as';
    throw analysisError(at, `${rule} the table properties: [${names.join(', ')}]`);
  }
  if (names.length === columns.length) {
    throw analysisError(at, 'Table contains only partition columns');
  }
  if (names.length === 0) return;
  for (const { name, type } of last) {
    if (innerTypes(type).length === 0) continue;
    throw analysisError(at, `Unsupported type [${displayType(type)}] for partition: ${name}`);
  }
}

/** The values of the partitions are not known yet, so they count as empty here. */
function checkKeyLength(prefix: string, partitions: readonly string[]): void {
  const bytesLeft = BUCKET_KEY_BYTES_MAX - UNLOAD_NAME_BYTES - 'results/'.length;
  const ofPrefix = utf8Bytes(prefix);
  const ofPartitions = sumOf(partitions, (name) => utf8Bytes(name) + '=/'.length);
  const names = partitions.join(', ');
  const using =
    ofPrefix > bytesLeft
      ? `the S3 prefix [${prefix}] provided in the destination`
      : ofPartitions > bytesLeft
        ? `partitioned_by [${names}]`
        : `the S3 prefix [${prefix}] along with the partitioned_by [${names}]`;
  if (ofPrefix + ofPartitions <= bytesLeft) return;
  throw validation(
    `UNLOAD result file key when using ${using} will exceed the S3 allowed key length. ` +
      'See documentation for more details.',
  );
}

function utf8Bytes(text: string): number {
  return new TextEncoder().encode(text).length;
}

// --- values of options ---

function notA(option: ast.UnloadOption, what: string): ServiceError {
  return analysisError(
    option.value.at,
    `The value of ${option.name.name.toLowerCase()} must be ${what}`,
  );
}

function textOf(option: ast.UnloadOption): string {
  const { value } = option;
  if (value.kind === 'string-literal') return value.value;
  if (value.kind === 'boolean-literal') return String(value.value);
  throw notA(option, 'a string');
}

/** The first word is the default. */
function choice<Word extends string>(
  option: ast.UnloadOption | undefined,
  words: readonly [Word, ...Word[]],
): Word {
  if (option === undefined) return words[0];
  const text = textOf(option).toUpperCase();
  const word = words.find((each) => each === text);
  if (word === undefined) throw notA(option, words.map((each) => `'${each}'`).join(' or '));
  return word;
}

function charactersOf(options: Options): Pick<Unload, 'delimiter' | 'escapedBy'> {
  const delimiter = character(options.get('field_delimiter'), ',');
  const escapedBy = character(options.get('escaped_by'), '\\');
  const option = options.get('field_delimiter') ?? options.get('escaped_by');
  if (option !== undefined && (delimiter === QUOTE || delimiter === escapedBy)) {
    const text = 'The field delimiter must differ from the quote (") and from the escape character';
    throw analysisError(option.value.at, text);
  }
  return { delimiter, escapedBy };
}

/** SQL strings have no escapes, so a tab that is written as `\t` has two characters. */
const WRITTEN: Readonly<Record<string, string>> = { '\\t': '\t', '\\n': '\n', '\\r': '\r' };

function character(option: ast.UnloadOption | undefined, usual: string): string {
  if (option === undefined) return usual;
  const text = textOf(option);
  const one = WRITTEN[text] ?? text;
  if (one.length !== 1 || one.charCodeAt(0) > 0x7f) throw notA(option, 'one ASCII character');
  return one;
}

function fileBytesMax(option: ast.UnloadOption | undefined): number {
  if (option === undefined) return UNLOAD_MAX_FILE_BYTES_MAX;
  const [, count, unit = ''] = MAX_FILE_SIZE.exec(textOf(option)) ?? [];
  const bytes = Math.round(Number(count) * (UNIT_BYTES[unit.toUpperCase()] ?? Number.NaN));
  if (bytes >= UNLOAD_MAX_FILE_BYTES_MIN && bytes <= UNLOAD_MAX_FILE_BYTES_MAX) return bytes;
  throw notA(option, "a size from '16MB' to '78GB'");
}
