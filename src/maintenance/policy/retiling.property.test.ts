/** What re-tiling guarantees, checked on a model of steady fleets with objects of the default size. */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import {
  FleetModel,
  type FleetShape,
  type ModelledObject,
} from '../../../test/support/models/fleet-model.ts';
import { SETTLED, UNSPLIT } from '../../tiles/api.ts';

const HOUR = 3_600_000_000_000n;
const YEAR_HOURS = 8760;
const METERS = 900;
const SCRAPES = 15;
/** Windows repeat, so a history is cut short after five of the largest. */
const ROWS_MAX = 1280e6;

const writesOf = ({ objects }: FleetModel): number =>
  Math.max(...objects.map(({ writes }) => writes));
const isShort = ({ series, rows }: ModelledObject): boolean =>
  series !== undefined && series.slot !== SETTLED && series.count > Math.max(5000, rows / 200);

function settled(
  shape: FleetShape,
  hours: number,
  onIdle?: (fleet: FleetModel) => void,
): FleetModel {
  const fleet = new FleetModel(shape);
  fleet.write(hours, () => onIdle?.(fleet));
  fleet.wait(1);
  fleet.wait(72 + (shape.delayHours ?? 0));
  return fleet;
}

test('a row is written at most four times, in windows that retention allows', async () => {
  const shapes = fc.record({
    series: fc.integer({ min: 6000, max: 1_500_000 }),
    intervalSeconds: fc.constantFrom(SCRAPES, 60, METERS),
    churn: fc.constantFrom(0, 0.01, 0.3),
    magneticDays: fc.constantFrom(16, 64, 3650),
  });
  const property = fc.property(shapes, fc.integer({ min: 1, max: 400 }), (shape, objects) => {
    const fleet = settled(shape, (objects * 1e6 * shape.intervalSeconds) / 3600 / shape.series);
    expect(writesOf(fleet)).toBeLessThanOrEqual(4);
    const hours = fleet.objects.map(({ minTime, maxTime }) => Number((maxTime - minTime) / HOUR));
    expect(Math.max(...hours)).toBeLessThanOrEqual(1.5 * shape.magneticDays);
  });
  await fc.assert(property, { numRuns: scaled(20) });
});

describe.each([
  { name: 'meters for 80 hours', intervalSeconds: METERS, hours: 80, ratioMax: 1 },
  { name: 'meters for a year', intervalSeconds: METERS, hours: YEAR_HOURS, ratioMax: 3 },
  { name: 'scrapes for 80 hours', intervalSeconds: SCRAPES, hours: 80, ratioMax: 5 },
])('$name, with churn', ({ intervalSeconds, hours: wholeHours, ratioMax }) => {
  const readingsPerHour = 3600 / intervalSeconds;
  const hoursOf = (series: number) => Math.min(wholeHours, ROWS_MAX / series / readingsPerHour);

  test('a thousand series are not re-tiled', () => {
    const fleet = settled({ series: 1000, intervalSeconds, churn: 0.01 }, hoursOf(1000));
    expect(writesOf(fleet)).toBeLessThanOrEqual(2);
    expect(fleet.objects.filter(({ series }) => series && series.slot !== UNSPLIT)).toEqual([]);
  });

  test.each([
    { series: 200_000, columns: 1, writes: 3 },
    { series: 200_000, columns: 7, writes: 3 },
    { series: 1_000_000, columns: 1, writes: 4 },
    { series: 1_000_000, columns: 7, writes: 3 },
  ])('$series series in $columns ranges of the hash', ({ series, columns, writes }) => {
    const shape = { series, columns, intervalSeconds, churn: 0.01 };
    const hours = hoursOf(series);
    let [turns, recent] = [0, 0];
    const fleet = settled(shape, hours, (growing) => {
      if (turns++ % 13 === 0) recent = Math.max(recent, growing.objectsOfASeries(isShort));
    });
    expect(writesOf(fleet)).toBeLessThanOrEqual(writes);
    // Each of the three levels has fewer than eight objects of a series.
    expect(recent).toBeLessThanOrEqual(21);
    // Only the last window may be too short for long series, which then have one object in it.
    expect(fleet.objectsOfASeries(isShort)).toBeLessThanOrEqual(1);
    // The two further objects are those of the last window, and of a boundary that churn has moved.
    const objects = fleet.objectsOfASeries() - 2;
    expect(objects).toBeLessThanOrEqual((hours * readingsPerHour) / 200);
    const fewHours = Math.min(2000, wholeHours);
    const few = settled({ series: 1000, intervalSeconds }, fewHours).objectsOfASeries();
    expect(objects / hours).toBeLessThanOrEqual((ratioMax * few) / fewHours);
    const { rewritten } = fleet.rows;
    fleet.wait(YEAR_HOURS);
    expect(fleet.rows.rewritten).toBe(rewritten);
  });
});

describe.each([
  { series: 200_000, lateRows: 100, extraMax: 3 },
  { series: 1_000_000, lateRows: 100, extraMax: 3 },
  { series: 1_000_000, lateRows: 6000, extraMax: 11 },
])('$lateRows late rows per seal in each tile of $series series', ({ extraMax, ...some }) => {
  const shape = { ...some, intervalSeconds: METERS };

  test('do not keep tiles from joining a window', () => {
    const fleet = new FleetModel(shape);
    fleet.write(80);
    expect(fleet.tiles.filter(({ objects }) => objects.length > 0).length).toBeLessThanOrEqual(3);
    expect(fleet.objectsOfASeries(({ writes }) => writes > 0)).toBeLessThanOrEqual(21);
    expect(writesOf(fleet)).toBeLessThanOrEqual(4);
  });

  test('add few objects to a complete window, and do not rewrite it', () => {
    const fleet = new FleetModel(shape);
    fleet.write(60);
    fleet.wait(72, { hasLateRows: true });
    const own = new Set(fleet.objects.filter(({ writes }) => writes > 0));
    const before = { ...fleet.rows };
    for (let seals = 0; seals < 144; seals++) {
      fleet.wait(1 / 6, { hasLateRows: true });
      for (const { objects } of fleet.tiles) {
        const extra = objects.filter((object) => !own.has(object as ModelledObject));
        expect(extra.length).toBeLessThanOrEqual(extraMax);
      }
    }
    expect(fleet.objects.filter((object) => own.has(object))).toHaveLength(own.size);
    expect(fleet.rows.sealed - before.sealed).toBeGreaterThanOrEqual(143 * shape.lateRows);
  });
});

test('a materialized view is re-tiled as far as its rows are older than the delay', () => {
  const shape = { series: 200_000, intervalSeconds: 3600, delayHours: 168 };
  const fleet = new FleetModel(shape);
  fleet.write(900);
  const retiled = fleet.objects.filter(({ writes }) => writes > 1);
  expect(retiled.length).toBeGreaterThan(128);
  expect(retiled.filter(({ maxTime }) => maxTime > (900n - 168n) * HOUR)).toEqual([]);
  expect(settled(shape, 900).objectsOfASeries()).toBeLessThanOrEqual(4);
});
