/**
 * A point has the newest value of each field that its lines have: whether they come in one request
 * or in several, and wherever the rest of the point is by then. Kernels and SQL read the same.
 */
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BothWays } from '../../../test/differential/both-ways.ts';
import { accessOf } from '../../../test/support/access-of.ts';
import { START_MS } from '../../../test/support/new-catalog.ts';
import { type IngestWorld, newIngest } from '../../../test/support/new-ingest.ts';
import { NO_AUDIT_LOG } from '../../../test/support/no-audit-log.ts';
import { NO_QUERIES } from '../../../test/support/no-queries.ts';
import { createRegistry } from '../../host/metrics.ts';
import { endpointMetrics } from '../common/metrics.ts';
import { ProtocolEndpoints } from '../common/protocol-endpoints.ts';

let ways: BothWays;
beforeAll(async () => {
  ways = await BothWays.open();
});
afterAll(() => ways.close());

type Fields = Readonly<Record<string, string>>;

interface Line {
  readonly host: string;
  readonly second: number;
  readonly fields: Fields;
}

/** The text of each value in line protocol, and as queries show it. */
const VALUES: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  d: [
    ['1.5', '1.5'],
    ['-2', '-2.0'],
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
const step = fc.oneof(
  { weight: 4, arbitrary: request },
  { weight: 1, arbitrary: fc.constant('roll' as const) },
  { weight: 1, arbitrary: fc.constant('seal' as const) },
);

/** A world in which lines can be written. */
async function newWorld(): Promise<{
  readonly world: IngestWorld;
  write(lines: readonly Line[]): Promise<void>;
}> {
  const world = await newIngest();
  const metrics = endpointMetrics(createRegistry());
  const protocols = new ProtocolEndpoints({ access: accessOf(), metrics });
  protocols.open({ ...world, queries: NO_QUERIES, auditLog: NO_AUDIT_LOG, region: 'us-east-1' });
  const route = protocols.routes.find(({ path }) => path === '/write')!;
  const query = new URLSearchParams('db=iot&rp=sensors&precision=s');
  return {
    world,
    async write(lines) {
      const texts = lines.map(({ host, second, fields: own }) => {
        const cells = Object.entries(own).map(([name, text]) => `${name}=${text}`);
        return `m,host=${host} ${cells.join(',')} ${Math.floor(START_MS / 1000) - 60 + second}`;
      });
      const head = { query, headers: {} };
      const signal = () => new AbortController().signal;
      const answer = await route.handle(Buffer.from(texts.join('\n')), head, signal);
      expect(answer).toMatchObject({ status: 204 });
    },
  };
}

const NAMES = Object.keys(VALUES);
const FIRST: Line = { host: 'a', second: 13, fields: { d: '1.5', n: '7i', s: '"x"', o: 't' } };

test('a point has the newest of each field, whenever its lines came', async () => {
  const steps = fc.array(step, { minLength: 2, maxLength: 12 });
  await fc.assert(
    fc.asyncProperty(steps, async (all) => {
      const { world, write } = await newWorld();
      const points = new Map<string, Fields>();
      for (const one of [[FIRST], ...all, [FIRST]]) {
        if (typeof one === 'string') {
          // A tile's generations are sealed in their order, and its objects share no row.
          const { catalog, memory, table } = world;
          const { active, frozen, objects } = catalog.state.tiles.within(table().id)[0]!;
          const rows = active === undefined ? 0 : (memory.usageOf(active)?.rows ?? 0);
          const isSealed = one === 'seal' && rows > 0 && frozen.length + objects.length === 0;
          await (isSealed ? ways.seal(world) : ways.roll(world));
          continue;
        }
        await write(one);
        for (const { host, second, fields: own } of one) {
          const key = `${host} ${second}`;
          points.set(key, { ...points.get(key), ...own });
        }
      }
      const expected = [...points].map(([key, own]) =>
        JSON.stringify([
          key.split(' ')[0],
          ...NAMES.map((name) => (own[name] === undefined ? null : SHOWN.get(own[name]))),
        ]),
      );
      const sql = `SELECT host, ${NAMES.join(', ')} FROM iot.sensors`;
      for (const kernels of [true, false]) {
        const answer = await ways.answer(world, sql, { kernels });
        const rows = 'rows' in answer ? answer.rows.map((row) => JSON.stringify(row)) : [answer];
        expect({ kernels, rows: rows.toSorted() }).toEqual({ kernels, rows: expected.toSorted() });
      }
      const aggregates = 'count(*), sum(n), max_by(s, time), count(o)';
      await ways.expectSameRows(world, `SELECT host, ${aggregates} FROM iot.sensors GROUP BY host`);
    }),
    { numRuns: 40 },
  );
});
