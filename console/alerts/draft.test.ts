import { expect, test } from 'vitest';
import type { TableShape } from '../query/built.ts';
import { expandMacros } from '../query/macros.ts';
import { chartedBy, createStatement, type Draft, firstDraft, textsOf } from './draft.ts';

const VALUES = { fromMs: 0, toMs: 1000, intervalMs: 10 };
const NOW_MS = Date.parse('2026-03-21T08:30:15Z');
const SHAPE: TableShape = {
  dimensions: ['room', 'Gerät'],
  measures: ['volts', 'Temp °C'],
  valueColumns: [],
  time: 'time',
};

async function alert(text: string, changes: Partial<Draft> = {}, shape = SHAPE) {
  const charted = await chartedBy(expandMacros(text, VALUES).sql, ['Gerät'], async () => shape);
  const draft = { ...firstDraft(charted, text, VALUES, NOW_MS), ...changes };
  return { ...textsOf(charted, draft), statement: createStatement(charted, draft) };
}

test('a limit keeps the measure, grouping and filters of the chart, but not its conditions on times and values', async () => {
  const { sql, message } = await alert(
    `SELECT bin(time, 1m), "Gerät", avg("Temp °C") FROM plant.readings r
     WHERE $__timeFilter AND (r.room = 'a' OR room = 'b') AND volts > 3 GROUP BY 1, 2`,
    { condition: 'below', limit: '-2' },
  );
  expect(sql).toBe(`SELECT "Gerät", min("Temp °C") AS "Temp °C"
FROM (
  SELECT room, "Gerät", max_by("Temp °C", time) AS "Temp °C"
  FROM plant.readings
  WHERE time > ago(1h)
    AND "Temp °C" IS NOT NULL
    AND (room = 'a' OR room = 'b')
  GROUP BY room, "Gerät")
GROUP BY "Gerät"
HAVING min("Temp °C") < -2`);
  expect(message).toBe('{{ .Gerät }}: Temp °C is {{ index . "Temp °C" }}, below -2');
});

test('in a single-measure table, the chosen measure replaces the charted one', async () => {
  const shape = { ...SHAPE, dimensions: ['Gerät'], valueColumns: ['measure_value::double'] };
  const chart = `SELECT * FROM plant.readings WHERE measure_name = 'Temp °C'`;
  expect((await alert(chart, { measure: 'volts' }, shape)).sql).toBe(
    `SELECT "Gerät", max_by(measure_value::double, time) AS volts
FROM plant.readings
WHERE time > ago(1h)
  AND measure_name = 'volts'
GROUP BY "Gerät"
HAVING max_by(measure_value::double, time) > 0`,
  );
});

test.each([
  ['10m', '2026-03-14 08:30:00'],
  ['10d', '2026-03-01 08:30:00'],
  ['999999999d', '1970-01-01 00:00:00'],
])('a silence of %s is noticed for all devices with rows after %s', async (silence, since) => {
  const { sql } = await alert('SELECT * FROM plant.t', { condition: 'silent', silence });
  expect(sql).toBe(`SELECT "Gerät", max(time) AS last_seen
FROM plant.t
WHERE time > TIMESTAMP '${since}'
GROUP BY "Gerät"
HAVING max(time) < ago(${silence})`);
});

test('a chart of PromQL becomes an instant query with a comparison', async () => {
  const { sql } = await alert(`SELECT * FROM promql(m.all, 'a + b', ago(1h), now(), 1m)`);
  expect(sql).toBe(`SELECT * FROM promql(m.all,\n  '(a + b) > 0')`);
});

test('any other query is kept with a recent time range, and texts are quoted', async () => {
  const chart = 'SELECT * FROM plant.a JOIN plant.b USING (id) WHERE $__timeFilter';
  expect((await alert(chart, { name: 'a"b', message: "it's", for: '' })).statement).toBe(
    `CREATE ALERT "plant"."a""b" EVERY 1m WITH (severity = 'warning', message = 'it''s') ` +
      'AS SELECT * FROM plant.a JOIN plant.b USING (id) WHERE time > ago(10m)',
  );
});
