/** Tests exploring data without writing SQL: charts, their options, and the query builder. */
import { expect, test } from 'vitest';
import { type ConsolePage, writeSql } from '../support/clients/browser.ts';
import { serveConsole } from './serve-console.ts';

const nowMs = Date.now();
const { open } = serveConsole(
  Array.from({ length: 90 }, (_, at) => ({
    Time: String(nowMs - Math.floor(at / 3) * 60_000),
    Dimensions: [{ Name: 'pump', Value: ['north', 'south', 'west'][at % 3] ?? '' }],
    MeasureName: 'metrics',
    MeasureValueType: 'MULTI' as const,
    MeasureValues: [
      { Name: 'load_percent', Value: `${at}.5`, Type: 'DOUBLE' as const },
      { Name: 'sent_bytes', Value: `${at * 1000}`, Type: 'BIGINT' as const },
    ],
  })),
);

async function openTable(page: ConsolePage): Promise<void> {
  await page.getByRole('button', { name: 'pumps', exact: true }).click();
  await page.getByRole('status').getByText('rows in').waitFor();
}

function linesOf(page: ConsolePage) {
  return page.locator('.legend-names .line-name');
}

test('clicking a table charts its measures for the last hour, grouped by unit', async () => {
  const page = await open();
  await openTable(page);
  await linesOf(page).first().waitFor();
  expect(await linesOf(page).allTextContents()).toEqual(['load_percent', 'sent_bytes']);
  expect(await page.getByRole('figure').count()).toBe(2);
  await page.getByRole('button', { name: /^last hour/ }).waitFor();
  await page.getByRole('button', { name: 'One axis' }).click();
  await expect.poll(() => page.getByRole('figure').count()).toBe(1);
  expect(await linesOf(page).allTextContents()).toEqual(['load_percent', 'sent_bytes']);
});

test('the query builder generates SQL for lines per dimension, a filter, and totals as bars', async () => {
  const page = await open();
  await openTable(page);
  await page.getByLabel('Measure').selectOption('load_percent');
  await page.getByLabel('For each').selectOption('pump');
  await expect.poll(() => linesOf(page).allTextContents()).toEqual(['north', 'south', 'west']);
  await page.getByLabel('Where').selectOption('pump');
  await page.getByLabel('equals').fill('west');
  await page.keyboard.press('Enter');
  await page.locator('.cm-content').getByText("AND pump = 'west'").waitFor();
  await page.getByRole('button', { name: 'pump = west' }).click();
  await page.getByLabel('Every').selectOption('in total');
  await page.locator('.groups').getByRole('rowheader', { name: 'south' }).waitFor();
  await page.locator('.cm-content').click();
  await page.keyboard.type('-- by hand');
  await page.getByRole('form', { name: 'Query builder' }).waitFor({ state: 'hidden' });
});

test('of 500 lines ten are highlighted, and a search finds others', async () => {
  const page = await open();
  await writeSql(
    page,
    `SELECT time, 'host ' || CAST(n AS varchar) AS host, load_percent * n AS v
     FROM plant.pumps CROSS JOIN UNNEST(sequence(1, 500)) AS x (n) WHERE pump = 'west'`,
  );
  await page.keyboard.press('Control+Enter');
  await page.getByText('and 490 more').waitFor();
  expect(await linesOf(page).count()).toBe(10);
  await page.getByLabel('Find a line').fill('host 77');
  await expect.poll(() => linesOf(page).allTextContents()).toEqual(['host 77']);
});

test('a zoom can be undone, and times are shown in a readable format', async () => {
  const page = await open();
  await writeSql(page, 'SELECT time, sent_bytes FROM plant.pumps');
  await page.keyboard.press('Control+Enter');
  await page.getByRole('status').getByText('90 rows in').waitFor();
  const box = await page.locator('.chart .u-over').boundingBox();
  const { x = 0, y = 0, width = 0 } = box ?? {};
  await page.mouse.move(x + width * 0.6, y + 40);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.9, y + 40, { steps: 3 });
  await page.mouse.up();
  await page.locator('.cm-content').getByText("BETWEEN TIMESTAMP '20").waitFor();
  await page.getByRole('button', { name: 'Zoom out' }).click();
  await page.getByRole('status').getByText('90 rows in').waitFor();
  await page.getByRole('button', { name: 'Zoom out' }).waitFor({ state: 'hidden' });
});

test('results refresh automatically, and keep their sort order', async () => {
  const page = await open();
  await writeSql(page, 'SELECT count(*) AS n, now() AS at FROM plant.pumps GROUP BY pump');
  await page.keyboard.press('Control+Enter');
  const cell = page.getByRole('gridcell').nth(1);
  await page.getByRole('columnheader', { name: 'at' }).getByRole('button').click();
  const first = await cell.textContent();
  await page.getByLabel('Refresh').selectOption('every 5 s');
  await expect.poll(() => cell.textContent()).not.toBe(first);
  await page.locator('[aria-sort="ascending"]').waitFor();
});

test('a chart names the time zone of its axis', async () => {
  const page = await open({ timezoneId: 'Asia/Tokyo' });
  await openTable(page);
  const chart = page.locator('.chart');
  await chart.getByText('Times in UTC').waitFor();
  await page.getByRole('button', { name: /^last hour/ }).click();
  await page.getByLabel('Time zone').selectOption('local');
  await chart.getByText('Times in Asia/Tokyo').waitFor();
  await page.keyboard.press('Escape');
  await writeSql(page, "SELECT time AT TIME ZONE 'America/Denver', sent_bytes FROM plant.pumps");
  await page.keyboard.press('Control+Enter');
  await chart.getByText('Times in the zone of the query').waitFor();
});
