/** Maps, lambdas, sets, and functions of Trino that Timestream does not document. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { lowered, openTestEngine, runLowered } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';
import { queryErrorText } from '../analyse/functions/engine-texts.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

async function answer(sql: string): Promise<unknown> {
  const rows = await runLowered(engine, lowered(sql), () => []);
  return rows[0]?.[0];
}

const one = (expression: string) => answer(`SELECT ${expression}`);
const failure = (expression: string) =>
  one(expression).then(
    () => 'nothing',
    (error: Error) => queryErrorText(error.message) ?? error.message,
  );
const M = "MAP(ARRAY[1, 2], ARRAY['x', NULL])";

describe('maps', () => {
  test.each<[string, unknown]>([
    [`${M}[1]`, 'x'],
    [`${M}[2]`, null],
    [`element_at(${M}, 3)`, null],
    [`cardinality(${M})`, 2n],
    [`map_keys(${M})`, [1, 2]],
    [`map_entries(${M})[2]`, { f0: 2, f1: null }],
    [`map_values(map_filter(${M}, (k, v) -> v IS NULL))`, [null]],
    [`map_values(transform_values(${M}, (k, v) -> k * 2.5))`, [2.5, 5]],
    [`map_keys(transform_keys(${M}, (k, v) -> k + 1))`, [2, 3]],
    [`map_values(map_concat(${M}, MAP(ARRAY[2, 3], ARRAY['y', 'z'])))`, ['x', 'y', 'z']],
    ['MAP(ARRAY[1, 2], ARRAY[3, 4]) = MAP(ARRAY[2, 1], ARRAY[4, 3])', true],
    [`${M} = ${M}`, null],
    [`${M} IS DISTINCT FROM ${M}`, false],
    ["map_keys(map_from_entries(ARRAY[ROW('a', 1)]))", ['a']],
    ["multimap_from_entries(ARRAY[ROW('a', 1), ROW('b', 2), ROW('a', 3)])['a']", [1, 3]],
    ["split_to_map('a=1,b=2', ',', '=')['b']", '2'],
    ['CAST(MAP(ARRAY[1], ARRAY[2]) AS map(bigint, varchar))[1]', '2'],
    ['map_zip_with(MAP(ARRAY[1], ARRAY[5]), NULL, (k, a, b) -> a) IS NULL', true],
  ])('%s is %o', async (expression, expected) => {
    expect(await one(expression)).toEqual(expected);
  });

  test.each<[string, string]>([
    [`${M}[3]`, 'Key not present in map: 3'],
    ['MAP(ARRAY[1, 1], ARRAY[2, 3])[1]', 'Duplicate map keys are not allowed'],
    ['MAP(ARRAY[NULL], ARRAY[2])[1]', 'map key cannot be null'],
    ['MAP(ARRAY[1], ARRAY[2, 3])[1]', 'Key and value arrays must be the same length'],
  ])('%s fails with %s', async (expression, text) => {
    expect(await failure(expression)).toBe(text);
  });

  test('aggregates make maps, and UNNEST takes them apart', async () => {
    const from = "FROM (VALUES ('a', 1), ('b', 2), ('a', 3), (NULL, 4)) t(k, v)";
    expect(await answer(`SELECT multimap_agg(k, v)['a'] ${from}`)).toEqual([1, 3]);
    expect(await answer(`SELECT map_keys(map_agg(k, v)) ${from}`)).toEqual(['a', 'b']);
    expect(await answer(`SELECT histogram(k)['a'] ${from}`)).toBe(2n);
    expect(await answer(`SELECT map_agg(k, v) IS NULL ${from} WHERE v > 9`)).toBe(true);
    const unnested = "SELECT sum(v) FROM UNNEST(MAP(ARRAY['a', 'b'], ARRAY[1, 2])) t(k, v)";
    expect(await answer(unnested)).toBe(3n);
    const merged = 'SELECT map_values(map_union(m)) FROM (VALUES MAP(ARRAY[1], ARRAY[2])) t(m)';
    expect(await answer(merged)).toEqual([2]);
  });
});

describe('arrays', () => {
  test.each<[string, unknown]>([
    [
      'array_sort(ARRAY[3, 1, NULL, 2], (a, b) -> IF(a IS NULL, -1, IF(b IS NULL OR a < b, 1, -1)))',
      [null, 3, 2, 1],
    ],
    ['any_match(ARRAY[1, NULL], x -> x = 1)', true],
    ['all_match(ARRAY[1, NULL], x -> x = 1)', null],
    ['none_match(ARRAY[1, NULL], x -> x = 2)', null],
    [
      'combinations(ARRAY[1, 2, 3], 2)',
      [
        [1, 2],
        [1, 3],
        [2, 3],
      ],
    ],
    ['concat(ARRAY[1], 2)', [1, 2]],
    ['concat(ARRAY[], NULL, ARRAY[])', null],
    ['array_except(NULL, ARRAY[1])', null],
    ['array_intersect(ARRAY[3, 1, NULL, 3], ARRAY[NULL, 3])', [3, null]],
    ['array_join(ARRAY[1, NULL], CAST(NULL AS varchar))', null],
    ['contains(ARRAY[nan()], nan())', false],
    ['array_sum(ARRAY[])', 0n],
    [
      'transform(ARRAY[1, 2], x -> reduce(ARRAY[x, 9], 0, (s, y) -> s + x * y, s -> s - x))',
      [9, 20],
    ],
  ])('%s is %o', async (expression, expected) => {
    expect(await one(expression)).toEqual(expected);
  });

  test('elements that cannot be printed are refused by type', () => {
    expect(() => lowered("SELECT array_join(ARRAY[ARRAY[1]], ',')")).toThrow(
      'Unexpected parameters (array(array(integer)), varchar(1)) for function array_join',
    );
  });
});

describe('casts of JSON', () => {
  test.each<[string, unknown]>([
    ["CAST(json_parse('[1, null, 2.5]') AS array(integer))", [1, null, 3]],
    ["CAST(json_extract('{\"a\": [[1], []]}', '$.a') AS array(array(bigint)))", [[1n], []]],
    ['CAST(json_parse(\'{"a": 1, "b": "2"}\') AS map(varchar, bigint))[\'b\']', 2n],
    ['CAST(json_parse(\'{"1": true}\') AS map(integer, boolean))[1]', true],
    ['CAST(json_parse(\'{"B": "x", "a": 1}\') AS row(a integer, b varchar)).b', 'x'],
    ['CAST(json_parse(\'[1, "x"]\') AS row(a integer, b varchar)).b', 'x'],
    ['json_format(CAST(json_parse(\'[{"a": 1}]\') AS array(json))[1])', '{"a":1}'],
    ["CAST(json_parse('null') AS array(integer))", null],
    ["CAST(json_parse('null') AS row(a integer)) IS NULL", true],
    ["CAST(json_parse('null') AS bigint)", null],
    ['CAST(json_parse(\'"5"\') AS integer)', 5],
    ["CAST(json_parse('-2.5') AS bigint)", -3n],
    ["CAST(json_parse('9007199254740993') AS bigint)", 9007199254740993n],
    ["CAST(json_parse('true') AS double)", 1],
    ["CAST(json_parse('0') AS boolean)", false],
    ["TRY_CAST(json_parse('[1]') AS bigint)", null],
    ['json_format(CAST(ARRAY[1.5, NULL, nan()] AS json))', '[1.5,null,"NaN"]'],
    ['json_format(CAST(ARRAY[] AS json))', '[]'],
    ["json_format(CAST(ROW(1, 'a', ARRAY[true], NULL) AS json))", '[1,"a",[true],null]'],
    ["json_format(CAST(MAP(ARRAY['b', 'a'], ARRAY[1, NULL]) AS json))", '{"a":null,"b":1}'],
    ["json_format(CAST(MAP(ARRAY[2], ARRAY[DATE '2024-01-01']) AS json))", '{"2":"2024-01-01"}'],
    ['json_format(CAST(CAST(NULL AS map(varchar, integer)) AS json))', null],
    ['json_format(CAST(CAST(NULL AS row(a integer)) AS json))', null],
  ])('%s is %o', async (expression, expected) => {
    expect(await one(expression)).toEqual(expected);
  });

  test.each([
    ["CAST(json_parse('{}') AS bigint)", "Cannot cast '{}' to bigint"],
    ['CAST(json_parse(\'"x"\') AS bigint)', 'Cannot cast \'"x"\' to bigint'],
    ["CAST(json_parse('1') AS array(bigint))", "Cannot cast '1' to array"],
    ["CAST(json_parse('[1, 2]') AS row(a bigint))", "Cannot cast '[1,2]' to row"],
    ["CAST(json_parse('5000000000') AS integer)", 'Out of range for integer: 5000000000'],
  ])('%s fails with %s', async (expression, text) => {
    expect(await failure(expression)).toBe(text);
  });
});

describe('bytes, JSON and text', () => {
  test.each<[string, unknown]>([
    ["from_big_endian_64(xxhash64(CAST('' AS varbinary)))", -1205034819632174695n],
    [
      "to_big_endian_64(from_big_endian_64(xxhash64(to_utf8(rpad('ä', 50, 'x'))))) = xxhash64(to_utf8(rpad('ä', 50, 'x')))",
      true,
    ],
    ["to_hex(sha512(to_utf8('')))", /^CF83E1357EEFB8BD/],
    ["from_utf8(from_base64(to_base64(to_utf8('ä'))))", 'ä'],
    ["length(X'00ff')", 2n],
    ["to_hex(X'00' || X'ff')", '00FF'],
    [`json_extract_scalar(json_parse('{"a": [1, 2]}'), '$.a[1]')`, '2'],
    [`json_format(json_extract('{"a": {"b" : 1}}', '$.a'))`, '{"b":1}'],
    ["trim(BOTH 'xy' FROM 'xyayx')", 'a'],
    ["ltrim('xxa', 'x')", 'a'],
    ["split_part('', '', 1)", null],
    ["regexp_extract_all('💰', '')", ['', '']],
    ["regexp_replace('a', NULL, x -> x[1])", null],
    ['log(2, 8)', 3],
  ])('%s is %o', async (expression, expected) => {
    const got = await one(expression);
    if (expected instanceof RegExp) expect(got).toMatch(expected);
    else expect(got).toEqual(expected);
  });
});
