/** Statements of a given length that repeat one construct, for the table `iot.sensors`. */
const TABLE = 'iot.sensors';
const VALUE = 'measure_value::double';

type Shape = (chars: number) => string;

/** Joins as many items as fit in `chars` characters. */
function list(chars: number, item: (at: number) => string, separator = ','): string {
  const items: string[] = [];
  for (let length = 0; length < chars; length += items.at(-1)!.length + separator.length) {
    items.push(item(items.length));
  }
  return items.join(separator);
}

const where =
  (verb: string, item: (at: number) => string, operator: string): Shape =>
  (chars) =>
    `${verb} FROM ${TABLE} WHERE ${list(chars, item, ` ${operator} `)}`;

const CONDITIONS: Readonly<Record<string, (at: number) => string>> = {
  hosts: (at) => `host='${at}'`,
  values: (at) => `${VALUE}=${at}`,
  patterns: (at) => `host LIKE '%${at}'`,
  rows: (at) => `(host='${at}' AND time=from_milliseconds(${at}))`,
  lists: (at) => `host IN ('${at}','x')`,
};

export const LONG_STATEMENTS: Readonly<Record<string, Shape>> = {
  ...Object.fromEntries(
    ['SELECT count(*)', 'DELETE'].flatMap((verb) =>
      ['OR', 'AND'].flatMap((operator) =>
        Object.entries(CONDITIONS).map(([name, item]) => [
          `${verb} with ${operator} of ${name}`,
          where(verb, item, operator),
        ]),
      ),
    ),
  ),
  blanks: (n) => `SELECT 1${' '.repeat(n)}+1`,
  comments: (n) => `SELECT 1${'/**/'.repeat(n / 4)}`,
  'open comments': (n) => `SELECT 1${'/* '.repeat(n / 3)}`,
  'open hints': (n) => `SELECT 1${'/*+ '.repeat(n / 4)}`,
  quotes: (n) => `SELECT '${"''".repeat(n / 2)}`,
  digits: (n) => `SELECT ${'9'.repeat(n)}`,
  'digits of a double': (n) => `SELECT DOUBLE '${'9'.repeat(n)}x'`,
  'digits of an interval': (n) => `SELECT ${'9'.repeat(n / 2)}.${'9'.repeat(n / 2)}d`,
  'blanks in a timestamp': (n) => `SELECT TIMESTAMP '2020-01-01${' '.repeat(n)}x y'`,
  'blanks in an interval': (n) => `SELECT INTERVAL '1${' '.repeat(n)}x' DAY`,
  'blanks in a cast': (n) => `SELECT * FROM ${TABLE} WHERE time > '2020-01-01${' '.repeat(n)}x y'`,
  'an unknown column': (n) => `SELECT ${'a'.repeat(n)} FROM ${TABLE}`,
  'an unknown function': (n) => `SELECT ${'a'.repeat(n)}(1)`,
  'a pattern': (n) => `SHOW FUNCTIONS LIKE '${'%'.repeat(n)}_x'`,
  'IN of strings': (n) => `SELECT * FROM ${TABLE} WHERE host IN (${list(n, (at) => `'${at}'`)})`,
  'IN of numbers': (n) => `SELECT * FROM ${TABLE} WHERE ${VALUE} IN (${list(n, String)})`,
  'DELETE with IN': (n) => `DELETE FROM ${TABLE} WHERE host IN (${list(n, (at) => `'${at}'`)})`,
  array: (n) => `SELECT ARRAY[${list(n, () => '1')}]`,
  VALUES: (n) => `VALUES ${list(n, (at) => `(${at},'a')`)}`,
  CASE: (n) =>
    `SELECT CASE ${list(n, (at) => `WHEN host='${at}' THEN ${at}`, ' ')} END FROM ${TABLE}`,
  coalesce: (n) => `SELECT coalesce(${list(n, () => 'host')}) FROM ${TABLE}`,
  columns: (n) => `SELECT ${list(n, (at) => `${VALUE}+${at} AS c${at}`)} FROM ${TABLE}`,
  aggregates: (n) => `SELECT ${list(n, (at) => `sum(${VALUE}+${at})`)} FROM ${TABLE}`,
  'GROUP BY': (n) => `SELECT 1 FROM ${TABLE} GROUP BY ${list(n, (at) => `host||'${at}'`)}`,
  'ORDER BY': (n) => `SELECT 1 FROM ${TABLE} ORDER BY ${list(n, (at) => `host||'${at}'`)}`,
  'ORDER BY of aliases': (n) =>
    `SELECT ${list(n * 0.7, (at) => `upper(host) AS column${at}`)} FROM ${TABLE} ` +
    `ORDER BY ${list(n * 0.3, (at) => `column${at}`)}`,
  'columns of a subquery': (n) =>
    `SELECT ${list(n * 0.3, (at) => `column${at}`)} ` +
    `FROM (SELECT ${list(n * 0.7, (at) => `upper(host) AS column${at}`)} FROM ${TABLE})`,
  'join conditions': (n) =>
    `SELECT 1 FROM ${TABLE} a JOIN ${TABLE} b ON ${list(n, () => 'a.host=b.host', ' AND ')}`,
};
