import { expect, test } from 'vitest';
import type { SchemaLookup } from '../../src/query/analyse/api.ts';
import { NotYetKnown } from '../server/schema.ts';
import { markIn } from './check.ts';
import { expandMacros } from './macros.ts';

const VALUES = { fromMs: 0, toMs: 3_600_000, intervalMs: 10_000, database: 'lab' };
const SCHEMA: SchemaLookup = {
  database: (name) => (name === 'lab' ? {} : undefined),
  table(database, table) {
    if (table === 'slow') throw new NotYetKnown();
    if (table !== 'runs') return undefined;
    const column = (name: string, kind: 'dimension' | 'time' | 'multi', type: string) =>
      ({ name, kind, type: { kind: type } }) as never;
    return {
      ref: { database, table },
      columns: [column('host', 'dimension', 'varchar'), column('time', 'time', 'timestamp')],
    };
  },
};

function marked(text: string): string | undefined {
  const mistake = markIn(text, expandMacros(text, VALUES), SCHEMA);
  return mistake && `${text.slice(mistake.from, mistake.until)}: ${mistake.text}`;
}

test('a valid statement has no diagnostic', () => {
  expect(marked('SELECT host FROM lab.runs WHERE $__timeFilter')).toBeUndefined();
});

test('a syntax error and an unknown column are marked at their positions', () => {
  expect(marked('SELECT host FORM lab.runs')).toMatch(/^lab: Expected/);
  expect(marked('SELECT hots FROM lab.runs')).toMatch(/^hots: Column 'hots' does not exist/);
});

test('a macro before the error does not shift the diagnostic', () => {
  expect(marked('SELECT $__timeFrom, hots FROM $__database.runs')).toMatch(/^hots: /);
});

test('an error at the end is marked at the last character', () => {
  expect(marked('SELECT (1')).toMatch(/^1: /);
});

test('nothing is marked while the schema is loading', () => {
  expect(marked('SELECT x FROM lab.slow')).toBeUndefined();
});

test('a system view is not marked as unknown', () => {
  expect(marked('SELECT * FROM system.metadata.metrics')).toBeUndefined();
  expect(marked('SELECT * FROM information_schema.tables')).toBeUndefined();
});
