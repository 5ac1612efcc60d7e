/**
 * Tests in a real browser that charts show a spike and an outage among 40 sensors, that Delete
 * removes only what is visible, and that a deleted table can be restored.
 */
import { CreateTableCommand, WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import type { Locator } from 'playwright-core';
import { beforeAll, describe, expect, test } from 'vitest';
import { type ConsolePage, writeSql } from '../support/clients/browser.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { serveConsole } from './serve-console.ts';

const [MINUTE, HOUR] = [60_000, 3_600_000];
const STEP_MS = 20 * MINUTE;
const SPAN_MS = 72 * HOUR;
const startMs = Math.floor(Date.now() / HOUR) * HOUR - SPAN_MS;
/** Hours after the start. */
const [OUTAGE_FROM, OUTAGE_UNTIL, SPIKE] = [16, 32, 54];
const SPIKED = 's07';

const readings = Array.from({ length: SPAN_MS / STEP_MS + 1 }, (_, step) => step * STEP_MS)
  .filter((ms) => ms <= OUTAGE_FROM * HOUR || ms >= OUTAGE_UNTIL * HOUR)
  .flatMap((ms) =>
    Array.from({ length: 40 }, (_, at) => {
      const sensor = `s${String(at).padStart(2, '0')}`;
      const usual = 18 + at / 4 + 2 * Math.sin(ms / (4 * HOUR) + at / 9);
      const isSpike = sensor === SPIKED && ms === SPIKE * HOUR;
      return { sensor, ms: startMs + ms, celsius: isSpike ? 85 : Number(usual.toFixed(2)) };
    }),
  );

// Only a server with a data directory keeps deleted tables.
const { open, server } = serveConsole(
  [
    {
      Time: String(Date.now()),
      Dimensions: [{ Name: 'pump', Value: 'north' }],
      MeasureName: 'flow',
      MeasureValue: '1.5',
    },
  ],
  [],
);
const rows = (sql: string) => rowsOf(server().query, sql);

beforeAll(async () => {
  const names = { DatabaseName: 'plant', TableName: 'sensors' };
  const RetentionProperties = {
    MemoryStoreRetentionPeriodInHours: 100,
    MagneticStoreRetentionPeriodInDays: 10,
  };
  await server().write.send(new CreateTableCommand({ ...names, RetentionProperties }));
  for (let at = 0; at < readings.length; at += 100) {
    const Records = readings.slice(at, at + 100).map(({ sensor, ms, celsius }) => ({
      Time: String(ms),
      Dimensions: [{ Name: 'sensor', Value: sensor }],
      MeasureName: 'reading',
      MeasureValueType: 'MULTI' as const,
      MeasureValues: [{ Name: 'inlet', Value: String(celsius), Type: 'DOUBLE' as const }],
    }));
    await server().write.send(new WriteRecordsCommand({ ...names, Records }));
  }
  await rows("COMMENT ON COLUMN plant.sensors.inlet IS 'Air temperature in °C'");
});

const RAW = 'SELECT time, sensor, inlet FROM plant.sensors';
const button = (within: ConsolePage | Locator, name: string) =>
  within.getByRole('button', { name, exact: true });

async function run(page: ConsolePage, sql: string): Promise<void> {
  await writeSql(page, sql);
  await page.keyboard.press('Control+Enter');
  await page
    .getByRole('status')
    .getByText(/rows? in/)
    .waitFor();
}

/** Returns the position of an hour in a chart that spans all three days. `down` is from 0 to 1. */
async function pointOf(page: ConsolePage, hour: number, down: number) {
  const box = await page.locator('.chart .u-over').boundingBox();
  if (box === null) throw new Error('there is no chart');
  return [box.x + (box.width * hour * HOUR) / SPAN_MS, box.y + box.height * down] as const;
}

/** Counts the canvas pixels between two hours and above a height, except for the grid lines. */
async function ink(page: ConsolePage, fromHour: number, toHour: number, down = 1): Promise<number> {
  const [left, top] = await pointOf(page, fromHour, 0);
  const [right, bottom] = await pointOf(page, toHour, down);
  return await page.evaluate(`(() => {
    const canvas = document.querySelector('.chart canvas');
    const { x, y } = canvas.getBoundingClientRect();
    const { data } = canvas.getContext('2d')
      .getImageData(${left} - x, ${top} - y, ${right - left}, ${bottom - top});
    // The grid lines of the light theme are lighter than this.
    return data.filter((red, at) => at % 4 === 0 && red < 200 && data[at + 3] > 0).length;
  })()`);
}

async function expectSpikeAndOutage(page: ConsolePage): Promise<void> {
  await expect.poll(() => ink(page, SPIKE - 1, SPIKE + 1, 0.3)).toBeGreaterThan(0);
  expect(await ink(page, SPIKE + 3, 70, 0.3)).toBe(0);
  expect(await ink(page, 1, OUTAGE_FROM - 1)).toBeGreaterThan(100);
  expect(await ink(page, OUTAGE_FROM + 1, OUTAGE_UNTIL - 1)).toBe(0);
}

test('the spike and the outage are drawn in the editor and on a dashboard', async () => {
  const page = await open();
  await run(page, RAW);
  await page.getByText('and 30 more in grey').waitFor();
  await button(page, SPIKED).waitFor();
  await expectSpikeAndOutage(page);
  await page.mouse.move(...(await pointOf(page, SPIKE, 0.1)));
  await page.locator('.tooltip').getByText(`${SPIKED} 85 °C`).waitFor();
  await page.mouse.move(...(await pointOf(page, OUTAGE_FROM + 8, 0.8)));
  await page.locator('.tooltip').waitFor({ state: 'hidden' });

  await button(page, 'Pin').click();
  await page.getByLabel('Title').fill('Inlet');
  await page.getByLabel('Dashboard').fill('Plant');
  await page.keyboard.press('Enter');
  await button(page.getByRole('region', { name: 'Inlet' }), SPIKED).waitFor();
  await expectSpikeAndOutage(page);
});

test("a table's first chart shows the spike that the average of 40 sensors hides", async () => {
  const page = await open();
  await button(page, 'sensors').click();
  await page.getByRole('button', { name: /^last 7 days|^last day|^\d{4}-/ }).click();
  const text = (ms: number) => new Date(ms).toISOString().slice(0, 16).replace('T', ' ');
  await page.getByLabel('From').fill(text(startMs));
  await page.getByLabel('To', { exact: true }).fill(text(startMs + SPAN_MS));
  await button(page, 'Apply').click();
  await page
    .getByRole('status')
    .getByText(`${readings.length / 40} rows in`)
    .waitFor();
  await expectSpikeAndOutage(page);
  await page.mouse.move(...(await pointOf(page, SPIKE, 0.1)));
  await page.locator('.tooltip').getByText('to 85 °C)').waitFor();
});

test('an import opens on its own three days, with a panel for each unit', async () => {
  const page = await open();
  const csv = (fromMs: number) =>
    Array.from({ length: 432 }, (_, at) => {
      const time = new Date(fromMs + at * 10 * MINUTE).toISOString();
      return `${time},hall,${20 + (at % 9) / 4},${40 + (at % 20)},${600 + (at % 50) * 8}`;
    });
  // The second file goes into the same table, and ends now.
  for (const fromMs of [startMs - 30 * 24 * HOUR, startMs]) {
    const buffer = Buffer.from(['time,room,temp_c,humidity,co2_ppm', ...csv(fromMs)].join('\n'));
    await page.getByRole('link', { name: 'Tables' }).click();
    const file = { name: 'air.csv', mimeType: 'text/csv', buffer };
    await page.getByLabel('Import a file').first().setInputFiles(file);
    await button(page, 'Import 432 rows').click();
    await button(page, 'Show the data').click();
    const from = new Date(fromMs).toISOString().slice(0, 16).replace('T', ' ');
    await page.getByRole('button', { name: `${from} – ` }).waitFor();
    await page.getByRole('status').getByText('288 rows in').waitFor();
  }
  const panels = page.getByRole('figure');
  await expect.poll(() => panels.locator('.line-name').allTextContents()).toHaveLength(3);
  expect(await panels.count()).toBe(3);
});

describe('Delete', () => {
  const stored = async () =>
    (await rows('SELECT sensor, to_milliseconds(time) FROM plant.sensors')).map((row) =>
      row.join(' '),
    );

  /** Confirms the dialog, and returns the sensor and time of each row that the server has lost. */
  async function confirm(page: ConsolePage, label: string): Promise<readonly string[]> {
    const before = await stored();
    await button(page.getByRole('dialog'), label).click();
    await page.getByText(/rows? deleted\./).waitFor();
    const left = new Set(await stored());
    await button(page, 'Undo').click();
    await page.getByText(/rows? restored\./).waitFor();
    await button(page.getByRole('dialog'), 'Close').click();
    return before.filter((row) => !left.has(row)).sort();
  }

  async function dragOverSpike(page: ConsolePage, hours: number): Promise<void> {
    await page.keyboard.down('Shift');
    await page.mouse.move(...(await pointOf(page, SPIKE - hours, 0.5)));
    await page.mouse.down();
    await page.mouse.move(...(await pointOf(page, SPIKE + hours, 0.5)), { steps: 3 });
    await page.mouse.up();
    await page.keyboard.up('Shift');
  }

  const aroundSpike = (...steps: number[]) =>
    steps.map((step) => `${SPIKED} ${startMs + SPIKE * HOUR + step * STEP_MS}`);

  test('after a drag over the one visible series removes only its rows', async () => {
    const page = await open();
    await run(page, RAW);
    await button(page, SPIKED).click();
    await page.getByText('more in grey').waitFor({ state: 'hidden' });
    await expect.poll(() => ink(page, SPIKE - 1, SPIKE + 1, 0.3)).toBeGreaterThan(0);
    await dragOverSpike(page, 0.5);
    expect(await confirm(page, 'Delete 3 rows')).toEqual(aroundSpike(-1, 0, 1));
  });

  test('in a binned chart removes the bins of the series that a search has left', async () => {
    const page = await open();
    await run(page, 'SELECT bin(time, 1h), sensor, max(inlet) FROM plant.sensors GROUP BY 1, 2');
    await page.getByLabel('Find a line').fill(SPIKED);
    await page.getByText('more in grey').waitFor({ state: 'hidden' });
    await button(page, 'Delete').click();
    await button(page, `Delete ${readings.length / 40} rows`).waitFor();
    await button(page, 'Cancel').click();
    await dragOverSpike(page, 0.5);
    expect(await confirm(page, 'Delete 3 rows')).toEqual(aroundSpike(0, 1, 2));
  });

  test('on a result with LIMIT 5 removes those five rows', async () => {
    const page = await open();
    const limited = 'FROM plant.sensors WHERE inlet > 20 ORDER BY inlet DESC, time, sensor LIMIT 5';
    const shown = await rows(`SELECT sensor, to_milliseconds(time) ${limited}`);
    await run(page, `SELECT * ${limited}`);
    await button(page, 'Delete').click();
    expect(await confirm(page, 'Delete 5 rows')).toEqual(shown.map((row) => row.join(' ')).sort());
  });

  test.each([
    ['SELECT time, inlet FROM plant.sensors ORDER BY 2 DESC LIMIT 1', '40 rows instead of 1 row'],
    ['SELECT sensor, avg(inlet) FROM plant.sensors GROUP BY 1', 'does not show the times'],
    ['SELECT s.* FROM plant.sensors s CROSS JOIN plant.pumps LIMIT 5', 'With a join'],
  ])('is not offered for %s', async (sql, reason) => {
    const page = await open();
    await run(page, sql);
    await button(page, 'Delete').click();
    await page.getByRole('dialog').getByText(reason).waitFor();
    expect(await page.getByRole('dialog').locator('button.danger:enabled').count()).toBe(0);
  });
});

test('a deleted table is restored with its rows', async () => {
  const page = await open();
  await page.getByRole('link', { name: 'Tables' }).click();
  const listed = page.getByRole('row').filter({ hasText: 'sensors' });
  await button(listed, 'Delete').click();
  await page.getByRole('dialog').getByText('You can restore it').waitFor();
  await button(page.getByRole('dialog'), 'Delete').click();
  await button(listed, 'Restore').click();
  expect(await rows('SHOW TABLES FROM plant')).not.toContainEqual(['sensors']);
  await button(page.getByRole('dialog'), 'Restore').click();
  await button(listed, 'Retention').waitFor();
  await page.getByRole('heading', { name: 'Deleted tables' }).waitFor({ state: 'hidden' });
  expect(await rows('SELECT count(*) FROM plant.sensors')).toEqual([[String(readings.length)]]);
});
