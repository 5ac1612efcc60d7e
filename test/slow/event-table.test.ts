/**
 * Follows a table with unique strings through seals, mutations, a rename and a restart. Its objects
 * have Bloom filters and large columns, and a stale filter would hide rows.
 */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parquetMetadata } from 'hyparquet';
import { afterAll, expect, test } from 'vitest';
import {
  type ClockedServer,
  retention,
  startClockedServer,
} from '../support/servers/clocked-server.ts';
import { runCommand } from '../support/servers/tessera.ts';

const ROWS = 50_000;
const traceOf = (row: number): string => createHash('sha256').update(`${row}`).digest('hex');

let clocked: ClockedServer;
afterAll(() => clocked?.server.dispose());

/** Looks each string up three times, because repeated queries make objects enter the cache. */
async function expectLookups(column: string, rows: ReadonlyMap<string, number | undefined>) {
  for (let round = 0; round < 3; round++) {
    for (const [trace, row] of rows) {
      const found = await clocked.rows(`SELECT seq FROM labs.events WHERE ${column} = '${trace}'`);
      expect(found, trace).toEqual(row === undefined ? [] : [[`${row}`]]);
    }
  }
  const selected = `SELECT seq, ${column} FROM labs.events ORDER BY seq DESC LIMIT 3`;
  const counted = `SELECT count(DISTINCT ${column}), sum(seq) FROM labs.events`;
  for (const sql of [selected, counted]) {
    const reference = sql.replace('SELECT', 'SELECT /*+ NO_FAST_PATHS */');
    expect(await clocked.rows(sql)).toEqual(await clocked.rows(reference));
  }
}

test('lookups by value stay right through the life of an event table', async () => {
  clocked = await startClockedServer({ tileRows: 2 * ROWS });
  const { dataDir } = clocked.server;
  await clocked.createTable('events', retention(1, 30));
  const now = await clocked.now();
  const path = join(dataDir, 'events.csv');
  const lines = Array.from(
    { length: ROWS },
    (_, row) => `${now - ROWS + row},h${row % 5},${row},${traceOf(row)}\n`,
  );
  writeFileSync(path, `time,host,seq,trace\n${lines.join('')}`);
  const flags = ['--table', 'labs.events', '--time-format', 'ms', '--dimensions', 'host'];
  const files = ['--progress', `${path}.progress`, '--rejected', `${path}.rejected`];
  const imported = await runCommand(['import', path, ...flags, ...files, '--data', dataDir]);
  expect(imported.code, imported.stderr).toBe(0);
  const sample = [0, 7, 8, 25_000, ROWS - 1];
  const expected = new Map<string, number | undefined>(sample.map((row) => [traceOf(row), row]));
  expected.set('corrected', undefined);
  await expectLookups('trace', expected);

  await clocked.advance('3h');
  expect(await clocked.metric('tessera_memory_rows')).toBe(0);
  const [key = ''] = await clocked.objects('tiles');
  const footer = parquetMetadata(
    new Uint8Array(readFileSync(join(dataDir, 'objects', key))).buffer,
  );
  const chunks = footer.row_groups[0]?.columns.map(({ meta_data }) => meta_data);
  const traces = chunks?.find((chunk) => chunk?.path_in_schema[0] === 'trace');
  expect(traces?.bloom_filter_offset).toBeDefined();
  await expectLookups('trace', expected);

  await clocked.rows(`UPDATE labs.events SET trace = 'corrected' WHERE trace = '${traceOf(7)}'`);
  await clocked.rows(`DELETE FROM labs.events WHERE trace = '${traceOf(ROWS - 1)}'`);
  expected
    .set('corrected', 7)
    .set(traceOf(7), undefined)
    .set(traceOf(ROWS - 1), undefined);
  await expectLookups('trace', expected);

  await clocked.rows('ALTER TABLE labs.events RENAME COLUMN trace TO trace_id');
  await clocked.advance('1h');
  await expectLookups('trace_id', expected);

  await clocked.server.stop();
  clocked = await startClockedServer({ dataDir, tileRows: 2 * ROWS });
  await expectLookups('trace_id', expected);
});
