/**
 * A point has the newest value of each field that its lines have: whether they come in one request
 * or in several, and wherever the rest of the point is by then. Kernels and SQL read the same.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { REFERENCE_HINT, withDatabase } from '../../../test/differential/database.ts';
import { scaled } from '../../../test/harness/scale.ts';
import { START_MS } from '../../../test/support/components/new-catalog.ts';
import { expectSameRows } from '../../../test/support/sql/random-statements.ts';
import { BATCH_RECORDS_MAX } from '../../base/limits/write.ts';

type Fields = Readonly<Record<string, string>>;

interface Line {
  readonly host: string;
  readonly second: number;
  readonly fields: Fields;
}

/** The text of each value in line protocol, and as queries show it. */
const VALUES: Readonly<Record<string, readonly (readonly [string, string | number])[]>> = {
  d: [
    ['1.5', 1.5],
    ['-2', -2],
  ],
  n: [
    ['7i', '7'],
    ['-9007199254740993i', '-9007199254740993'],
  ],
  s: [
    ['"x"', 'x'],
    ['""', ''],
    ['"a text of another tile"', 'a text of another tile'],
  ],
  o: [
    ['t', 'true'],
    ['f', 'false'],
  ],
};
const SHOWN = new Map(Object.values(VALUES).flat());

const fields = fc
  .subarray(Object.keys(VALUES), { minLength: 1 })
  .chain((names) =>
    fc.record(
      Object.fromEntries(
        names.map((name) => [name, fc.constantFrom(...VALUES[name]!.map(([text]) => text))]),
      ),
    ),
  );
const line: fc.Arbitrary<Line> = fc.record({
  host: fc.constantFrom('a', 'b'),
  second: fc.nat({ max: 12 }),
  fields,
});
const request = fc.array(line, { minLength: 1, maxLength: 12 });
/** A full batch of unrelated lines, which puts the lines around it into different batches. */
const PADDING: Line[] = Array.from({ length: BATCH_RECORDS_MAX }, (_, at) => {
  return { host: `p${at % 50}`, second: Math.floor(at / 50), fields: { d: '1.5' } };
});
const longRequest = fc
  .tuple(request, request)
  .map(([head, tail]) => [...head, ...PADDING, ...tail]);
const step = fc.oneof(
  { weight: 1, arbitrary: longRequest },
  { weight: 8, arbitrary: request },
  { weight: 2, arbitrary: fc.constant('roll' as const) },
  { weight: 2, arbitrary: fc.constant('seal' as const) },
);

function textOf({ host, second, fields: own }: Line): string {
  const cells = Object.entries(own).map(([name, text]) => `${name}=${text}`);
  return `m,host=${host} ${cells.join(',')} ${START_MS + (second - 60) * 1000}`;
}

const textsOf = (rows: readonly unknown[]) => rows.map((row) => JSON.stringify(row)).sort();

const NAMES = Object.keys(VALUES);
const FIRST: Line = { host: 'a', second: 13, fields: { d: '1.5', n: '7i', s: '"x"', o: 't' } };

test('a point has the newest of each field, whenever its lines came', async () => {
  const steps = fc.array(step, { minLength: 2, maxLength: 12 });
  await fc.assert(
    fc.property(steps, async (all) => {
      await withDatabase(async (database) => {
        const points = new Map<string, Fields>();
        for (const one of [[FIRST], ...all, [FIRST]]) {
          if (typeof one === 'string') {
            await (one === 'seal'
              ? database.seal('sensors', { cut: false })
              : database.roll('sensors'));
            continue;
          }
          await database.writeLines('sensors', one.map(textOf));
          for (const { host, second, fields: own } of one) {
            const key = `${host} ${second}`;
            points.set(key, { ...points.get(key), ...own });
          }
        }
        const expected = [...points].map(([key, own]) => [
          key.split(' ')[0],
          ...NAMES.map((name) => (own[name] === undefined ? null : SHOWN.get(own[name]))),
        ]);
        await database.cacheObjects('sensors');
        for (const hint of ['', REFERENCE_HINT]) {
          const result = await database.query(
            `${hint}SELECT host, ${NAMES.join(', ')} FROM iot.sensors`,
          );
          expect('rows' in result ? textsOf(result.rows) : result, hint).toEqual(textsOf(expected));
        }
        const aggregates = 'count(*), sum(n), max_by(s, time), count(o)';
        await expectSameRows(database, `SELECT host, ${aggregates} FROM iot.sensors GROUP BY host`);
      });
    }),
    { numRuns: scaled(40) },
  );
});
