import { expect, test } from 'vitest';
import type { SchemaLookup } from '../analyse/api.ts';
import { mistakeIn } from './mistake.ts';

const SCHEMA: SchemaLookup = {
  database: (name) => (name === 'lab' ? {} : undefined),
  table(database, table) {
    if (table !== 'runs') return undefined;
    const host = { name: 'host', kind: 'dimension', type: { kind: 'varchar' } } as const;
    return { ref: { database, table }, columns: [host] };
  },
  names: (database) => (database === undefined ? ['lab', 'sampleDB'] : ['runs']),
};

function found(sql: string): string | undefined {
  const mistake = mistakeIn(sql, SCHEMA);
  return mistake && `${sql.slice(mistake.at)}: ${mistake.text}`;
}

test('a valid statement has no error', () => {
  expect(found('SELECT host FROM lab.runs')).toBeUndefined();
});

test('a syntax error and an unknown column are located at their positions', () => {
  expect(found('SELECT host FORM lab.runs')).toMatch(/^lab.runs: Expected/);
  expect(found('SELECT\n hots FROM lab.runs')).toMatch(/^hots FROM lab.runs: Column 'hots' does/);
});

test('an incomplete statement has its error at the end', () => {
  expect(found('SELECT (1')).toMatch(/^: Expected/);
});

test('an unhelpful error message is supplemented with advice', () => {
  expect(found('SELECT hots FROM lab.runs')).toMatch(/does not exist; did you mean host\?$/);
  expect(found('SELECT hsot FROM lab.runs')).toMatch(/did you mean host\?$/);
  expect(found('SELECT cpu FROM lab.runs')).toMatch(/does not exist$/);
  expect(found('SELECT 1 FROM sampledb.rows')).toMatch(/; did you mean sampleDB\?$/);
  expect(found('SELECT 1 FROM lab.urns')).toMatch(/does not exist; did you mean runs\?$/);
  expect(found('SELECT 1 FROM other.urns')).toMatch(/^other.urns: [^;]*$/);
  expect(found('SELECT 1 FROM runs')).toMatch(/; write the database before the table/);
  expect(found('SELECT host::date FROM lab.runs')).toMatch(/; write CAST\(host AS date\)$/);
  expect(found('SELECT host AS h FROM lab.runs WHERE h = 1')).toMatch(
    /; only GROUP BY and ORDER BY know/,
  );
  expect(found('SELECT 1 FROM lab.runs WHERE host = "a.b("')).toMatch(/single quotes: 'a.b\('$/);
  expect(found('SELECT host * 2 FROM lab.runs')).toMatch(/; a dimension is text/);
  expect(found('SELECT histogram(host) FROM lab.runs')).toMatch(/; write json_format/);
  expect(found('SELECT nvl(host, 1) FROM lab.runs')).toMatch(/; write coalesce\(x, y\)$/);
  expect(found('SELECT legnth(host) FROM lab.runs')).toMatch(/; did you mean length\?$/);
});
