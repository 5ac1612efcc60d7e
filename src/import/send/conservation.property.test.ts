/**
 * Nothing vanishes from an untidy file: each non-empty cell below or above the header is stored,
 * rejected, or reported as ignored, and each stored value is in the column that its header names.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { storeOf } from '../../../test/support/inputs/packed-files.ts';
import { testSeed } from '../../../test/support/test-seed.ts';
import { recordsOf } from '../../codecs/columns/column-reader.ts';
import {
  AmbiguousLines,
  openSources,
  type SourceHints,
  surveyFiles,
  surveyMapping,
} from './api.ts';
import { importBatches } from './batches.ts';

type Line = readonly string[];

const MEASURES = ['celsius', 'humidity', 'pressure', 'wind'];
const PREAMBLE: readonly Line[] = [
  ['Export of plant 7'],
  ['Logger', 'CR1000', '40213'],
  ['# comment'],
  [],
];
const DEBRIS = [
  'blank',
  'rule',
  'total',
  'footer',
  'message',
  'short',
  'long',
  'bad time',
] as const;

const section = fc.record({
  preamble: fc.subarray([...PREAMBLE]),
  columns: fc
    .subarray(MEASURES.slice(1))
    .chain((more) =>
      fc.shuffledSubarray(['time', 'celsius', ...more], { minLength: more.length + 2 }),
    ),
  hasUnits: fc.boolean(),
  rows: fc.integer({ min: 6, max: 12 }),
  debris: fc.array(fc.constantFrom(...DEBRIS), { maxLength: 3 }),
  hasOtherTable: fc.boolean(),
});
type Section = typeof section extends fc.Arbitrary<infer Value> ? Value : never;

/** The whole part of each value is the index of its measure, which shows where it belongs. */
function linesOf(
  { preamble, columns, hasUnits, rows, debris, hasOtherTable }: Section,
  day: number,
): Line[] {
  const row = (at: number) =>
    columns.map((name) =>
      name === 'time' ? `2026-12-${day}T${10 + at}:00:00Z` : `${MEASURES.indexOf(name)}.${at}5`,
    );
  const withTime = (label: string) => row(13).with(columns.indexOf('time'), label);
  const extras: Record<(typeof DEBRIS)[number], Line> = {
    blank: [],
    rule: columns.map(() => '---'),
    total: withTime('Total'),
    footer: [`(${rows} rows)`],
    message: ['battery low'],
    short: row(13).slice(0, -1),
    long: [...row(13), '9.5'],
    'bad time': withTime('unset'),
  };
  return [
    ...preamble,
    columns,
    ...(hasUnits ? [columns.map((name) => (name === 'time' ? '' : 'hPa'))] : []),
    ...Array.from({ length: rows - 1 }, (_, at) => row(at)),
    ...debris.map((kind) => extras[kind]),
    row(rows),
    ...(hasOtherTable ? [[], ['alarm', 'count'], ['hot', '77'], ['cold', '88']] : []),
  ];
}

test('cells in = stored + rejected + ignored', async () => {
  const sections = fc.array(section, { minLength: 1, maxLength: 3 });
  const property = fc.property(
    sections,
    fc.constantFrom(',', ';', '\t'),
    async (all, separator) => {
      const lines = all.flatMap((each, at) => linesOf(each, 13 + at));
      const cellsOn = (line: Line) => line.filter((cell) => cell !== '').length;
      const store = storeOf(Buffer.from(lines.map((line) => `${line.join(separator)}\n`).join('')));
      const surveyed = async (hints: SourceHints) =>
        await surveyFiles(store, await openSources(store, { path: 'a.csv' }, hints));
      // Other titles above a later section may mean another series, so the import asks.
      const survey = await surveyed({}).catch((error) => {
        if (!(error instanceof AmbiguousLines) || all.length === 1) throw error;
        // Among rows that the user has stated, no other table is looked for.
        fc.pre(!all.some(({ hasOtherTable }) => hasOtherTable));
        const reading = error.readings.find(({ when }) => /one series/.test(when));
        return reading ? surveyed(reading.hints) : Promise.reject(error);
      });
      const hints = { time: {}, dimensions: {}, measures: {}, skipped: [] };
      const guess = surveyMapping(survey, { table: [], measureName: 'm', hints });
      if (guess === undefined || 'questions' in guess) throw new Error(JSON.stringify(guess));
      let [records, cells] = [0, 0];
      for await (const batch of importBatches(store, { ...survey, mapping: guess.mapping })) {
        for (const { source } of batch.faults) cells += cellsOn(lines[source.line - 1]!);
        const decoded = await Promise.all(batch.columns.map(({ bytes }) => recordsOf(bytes)));
        for (const record of decoded.flat()) {
          records++;
          cells += 1 + record.MeasureValues!.length;
          for (const { Name, Value } of record.MeasureValues!) {
            expect(MEASURES[Math.floor(Number(Value))]).toBe(Name);
          }
        }
      }
      for (const ignored of survey.ignored) cells += ignored.cells ?? 0;
      expect(records).toBe(all.reduce((sum, { rows }) => sum + rows, 0));
      expect(all[0]!.columns.length + cells).toBe(
        lines.reduce((sum, line) => sum + cellsOn(line), 0),
      );
    },
  );
  await fc.assert(property, { seed: testSeed, numRuns: scaled(100) });
});
