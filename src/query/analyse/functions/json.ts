/**
 * JSON functions over strings. A value of type json is its serialisation without whitespace. It
 * exists only inside expressions, and json_format converts it to a varchar.
 */
import { scalars, sql } from './define.ts';

const WITH_PATH = (result: string) => [
  `(varchar, varchar) -> ${result}`,
  `(json, varchar) -> ${result}`,
];

export const jsonFunctions = scalars({
  'json_parse(varchar) -> json': {
    doc: 'Reads a text as JSON, and sorts the members of objects by name.',
    errors: ["Cannot convert value to JSON: 'text'"],
  },
  'json_format(json) -> varchar': {
    doc: 'The text of a JSON value, without blanks.',
    lower: sql(([json = '']) => json),
  },
  json_extract: {
    signatures: WITH_PATH('json'),
    doc: 'The value at a path; NULL if there is none.',
    errors: ["Invalid JSON path: 'path'"],
  },
  json_extract_scalar: {
    signatures: WITH_PATH('varchar'),
    doc: 'The text of the boolean, number or text at a path; NULL for anything else.',
    example: `json_extract_scalar('{"a": [1, 2]}', '$.a[1]') → 2`,
    errors: ["Invalid JSON path: 'path'"],
  },
  json_size: {
    signatures: WITH_PATH('bigint'),
    doc: 'The number of elements or members at a path; 0 for a scalar.',
    errors: ["Invalid JSON path: 'path'"],
  },
  json_array_length: {
    signatures: ['(varchar) -> bigint', '(json) -> bigint'],
    doc: 'The number of elements of an array; NULL for any other value.',
  },
  json_array_get: {
    signatures: ['(varchar, bigint) -> json', '(json, bigint) -> json'],
    doc: 'The element at an index, which starts at 0 and counts from the end if it is negative; NULL for a null.',
  },
  'json_array_contains(varchar, varchar) -> boolean': {
    signatures: ['(json, varchar) -> boolean'],
    doc: 'Whether an array has a text as an element.',
    lower: sql(([json, text]) => `fn_json_array_contains(${json}, fn_json_quote(${text}))`),
  },
  json_array_contains: {
    signatures: ['boolean', 'bigint', 'double'].flatMap((type) => [
      `(varchar, ${type}) -> boolean`,
      `(json, ${type}) -> boolean`,
    ]),
    doc: 'Whether an array has a value as an element. 1 and 1.0 are different values.',
    lower: sql(([json, value]) => `fn_json_array_contains(${json}, CAST(${value} AS VARCHAR))`),
  },
  is_json_scalar: {
    signatures: ['(varchar) -> boolean', '(json) -> boolean'],
    doc: 'Whether the value is neither an array nor an object.',
    errors: ["Cannot convert value to JSON: 'text'"],
  },
});
