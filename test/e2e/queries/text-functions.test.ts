/** The functions that build and join strings. The results of `format` are those of Java. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';

let clocked: ClockedServer;
beforeAll(async () => {
  clocked = await startClockedServer({ args: ['--in-memory'] });
});
afterAll(() => clocked?.server.dispose());

const AT = "TIMESTAMP '2026-03-01 14:05:09.250'";
const ROWS = "FROM (VALUES ('b', 1), ('a', 2), (NULL, 3), ('b', 4)) AS t (x, n)";

test.each([
  ["starts_with('abc', 'ab'), starts_with('abc', 'b'), starts_with('', '')", 'true,false,true'],
  ["concat_ws('-', 'a', NULL, '', 'b'), concat_ws('-', ARRAY['a', NULL, 'b'])", 'a--b,a-b'],
  ["concat_ws(NULL, 'a') IS NULL, concat_ws('-', CAST(NULL AS varchar)) = ''", 'true,true'],
  [`concat_ws(x, 'l', 'r') ${ROWS} WHERE n = 2`, 'lar'],
  [
    "translate('aäb', 'äba', 'xy'), translate('aa', 'aa', 'bc'), translate('a', '', 'b')",
    'xy,bb,a',
  ],
  ["regexp_count('a1b22', '\\d+'), regexp_count('ab', ''), regexp_count('', 'a')", '2,3,0'],
  [`listagg(x, '|') WITHIN GROUP (ORDER BY n DESC) ${ROWS}`, 'b|a|b'],
  [`listagg(DISTINCT x, '|' ON OVERFLOW ERROR) WITHIN GROUP (ORDER BY x) ${ROWS}`, 'a|b'],
  [`listagg(x) WITHIN GROUP (ORDER BY n) FILTER (WHERE n < 4) ${ROWS}`, 'ba'],
  [`listagg(x, '|') WITHIN GROUP (ORDER BY n) IS NULL ${ROWS} WHERE n = 3`, 'true'],
  ["format('%s %s %s %s %s%%', 'a', 1, 1e7, true, NULL)", 'a 1 1.0E7 true null%'],
  ["format('%2$s %1$s %<S', 'a', 'b'), format('%-4s|%4.2s|', 'a', 'bcd')", 'b a A,a   |  bc|'],
  [
    "format('%05d %,d %+d %(d %x %#X %o', -42, 1234567, 5, -5, -1, 255, 8)",
    '-0042 1,234,567 +5 (5) ffffffffffffffff 0XFF 10',
  ],
  [
    "format('%.2f %.0f %,.1f %f %.1f', 1.005, 2.5, 1234.56, 1e-7, 0.05)",
    '1.01 3 1,234.6 0.000000 0.1',
  ],
  [
    "format('%e %.1E %g %g %f', 1234.5, 9.96, 0.5, 1e10, nan())",
    '1.234500e+03 1.0E+01 0.500000 1.00000e+10 NaN',
  ],
  [`format('%tF %<tT.%<tL %<tb %<tI%<tp', ${AT})`, '2026-03-01 14:05:09.250 Mar 02pm'],
  [`format('%s %s', ${AT}, DATE '2026-03-01')`, '2026-03-01T14:05:09.250 2026-03-01'],
  ['format(NULL, 1) IS NULL', 'true'],
])('SELECT %s', async (rest, expected) => {
  expect((await clocked.rows(`SELECT ${rest}`)).join(' ')).toBe(expected);
});

test.each([
  ["format('%d', 1.5)", 'Invalid format string: %d'],
  ["format('%s %s', 1)", '%s has no argument'],
  ["format('%q', 1)", 'Invalid format string'],
  ["format('%99999999s', 1)", 'must not exceed 65536 characters'],
  [`listagg(x, x) WITHIN GROUP (ORDER BY n) ${ROWS}`, 'array_join'],
])('SELECT %s is refused', async (rest, message) => {
  await expect(clocked.rows(`SELECT ${rest}`)).rejects.toThrow(message);
});
