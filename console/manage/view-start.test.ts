import { expect, test } from 'vitest';
import { viewQuery } from './view-start.ts';

const VALUES = { fromMs: 0, toMs: 60_000, intervalMs: 1000 };
const SELECT = 'SELECT bin(time, 5m), max_by(x, time ORDER BY x) AS x FROM db.t t';

test.each([
  ['$__timeFilter', ''],
  ["time > ago(1d) AND site = 'a  b' AND ago(1h) > t.time", "site = 'a  b'"],
  ['x BETWEEN 1 AND 2 AND time BETWEEN ago(1d) AND now() -- recent', 'x BETWEEN 1 AND 2'],
  ['time >= from_milliseconds($__timeFrom) AND (x = 1 OR x = 2)', '(x = 1 OR x = 2)'],
  ['$__timeFilter AND x = 1 OR x = 2', 'time <= now() AND x = 1 OR x = 2'],
  [
    'CASE WHEN x = 1 AND time > seen THEN true END',
    'CASE WHEN x = 1 AND time > seen THEN true END',
  ],
  ["hour(time) > 8 AND site = 'time'", "hour(time) > 8\n  AND site = 'time'"],
])('of the condition %s, a view keeps "%s"', (condition, kept) => {
  const text = `${SELECT} WHERE ${condition}\nGROUP BY 1 ORDER BY 1 LIMIT 5;`;
  const lines = [SELECT, ...(kept === '' ? [] : [`WHERE ${kept}`]), 'GROUP BY 1'];
  expect(viewQuery(text, VALUES, 'time')).toBe(lines.join('\n'));
});

test("a chart's automatic bins become hours, and a view's bin counts as its time", () => {
  const text = 'SELECT bin(day, $__interval_ms) FROM db.v WHERE day > ago(9d) GROUP BY 1';
  expect(viewQuery(text, VALUES, 'day')).toBe('SELECT bin(day, 1h) FROM db.v\nGROUP BY 1');
});
