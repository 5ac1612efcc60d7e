/** Functions that say so give NULL for an argument that is NULL in a row, whatever the others are. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { lowered, openTestEngine, runLowered } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';
import { documentedFunctions } from '../analyse/functions/registry.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

const VALUES: Readonly<Record<string, readonly string[]>> = {
  varchar: ["''", "'a'", "'day'"],
  bigint: ['0', '1', '-5'],
  integer: ['0', '1', '-5'],
  double: ['0', '1', 'nan()', 'infinity()'],
  timestamp: ["'2024-02-29 10:00:00'"],
  date: ["'2024-02-29'"],
};

const calls = documentedFunctions()
  .flatMap(({ functions }) => functions)
  .flatMap(({ name, kind, nulls, lower, parameters }) => {
    const types = parameters.map((each) => (each.kind === 'type' ? each.type.kind : 'double'));
    const isStrict = kind === 'scalar' && nulls === 'propagate' && lower.kind === 'sql';
    const isCall = !['normalize', 'position'].includes(name);
    const hasValues = types.length > 0 && types.every((type) => type in VALUES);
    return isStrict && isCall && hasValues ? [[name, types] as const] : [];
  });

test.each(calls)('%s%j', async (name, types) => {
  const names = types.map((_, at) => `a${at}`);
  const tables = types.map((type, at) => {
    const rows = ['NULL', ...(VALUES[type] ?? [])].map((value) => `(CAST(${value} AS ${type}))`);
    return `(VALUES ${rows.join(', ')}) AS t${at} (a${at})`;
  });
  const sql = `SELECT ${names} FROM ${tables} WHERE TRY(${name}(${names})) IS NOT NULL
    AND (${names.map((each) => `${each} IS NULL`).join(' OR ')})`;
  expect(await runLowered(engine, lowered(sql), () => [])).toEqual([]);
});
