/** Tests deleting the displayed rows in the console, and undoing it, in a real browser. */
import { expect, test } from 'vitest';
import { type ConsolePage, writeSql } from '../support/clients/browser.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { serveConsole } from './serve-console.ts';

const MINUTE = 60_000;
const nowMs = Math.floor(Date.now() / MINUTE) * MINUTE;
const PUMPS = ['north', 'south'];
const { open, server } = serveConsole(
  Array.from({ length: 60 }, (_, at) => ({
    Time: String(nowMs - Math.floor(at / 2) * MINUTE),
    Dimensions: [{ Name: 'pump', Value: PUMPS[at % 2] ?? '' }],
    MeasureName: 'flow',
    MeasureValue: `${at === 20 ? 900 : at % 7}.5`,
  })),
);

const count = async (): Promise<number> => {
  const [[rows] = []] = await rowsOf(server().query, 'SELECT count(*) FROM plant.pumps');
  return Number(rows);
};

async function openRows(): Promise<ConsolePage> {
  const page = await open();
  await writeSql(page, 'SELECT * FROM plant.pumps ORDER BY time DESC, pump');
  await page.keyboard.press('Control+Enter');
  await page.getByRole('status').getByText('60 rows in').waitFor();
  return page;
}

test('selected rows are counted, deleted, and restored by Undo', async () => {
  const page = await openRows();
  const cell = (row: number) => page.getByRole('row').nth(row).getByRole('gridcell').first();
  await cell(1).click();
  await page.keyboard.press('Space');
  await cell(3).click({ modifiers: ['Control'] });
  await page.getByRole('button', { name: 'Delete 2 rows' }).click();
  const dialog = page.getByRole('dialog', { name: 'Delete rows' });
  const sent = dialog.getByRole('button', { name: 'Delete 2 rows' });
  await expect.poll(() => sent.isEnabled()).toBe(true);
  expect(await dialog.getByLabel('Statement').inputValue()).toContain("pump = 'north'");
  expect(await count()).toBe(60);
  await sent.click();
  await dialog.getByText('2 rows deleted.').waitFor();
  expect(await count()).toBe(58);
  await dialog.getByRole('button', { name: 'Undo' }).click();
  await dialog.getByText('2 rows restored.').waitFor();
  expect(await count()).toBe(60);
  await dialog.getByRole('button', { name: 'Close' }).click();
  await page.getByRole('status').getByText('60 rows in').waitFor();
});

test('a range of the chart is selected with the Shift key', async () => {
  const page = await openRows();
  const chart = await page.locator('.chart .u-over').boundingBox();
  if (chart === null) throw new Error('there is no chart');
  const y = chart.y + 30;
  await page.keyboard.down('Shift');
  await page.mouse.move(chart.x + chart.width * 0.6, y);
  await page.mouse.down();
  await page.mouse.move(chart.x + chart.width * 0.7, y, { steps: 5 });
  await page.mouse.up();
  await page.keyboard.up('Shift');
  const dialog = page.getByRole('dialog', { name: 'Delete rows' });
  const statement = dialog.getByLabel('Statement');
  expect(await statement.inputValue()).toMatch(
    /^DELETE FROM plant\.pumps\nWHERE time BETWEEN TIMESTAMP '.*' AND TIMESTAMP '.*'$/,
  );
  await dialog.getByRole('button', { name: /^Delete [1-9]\d* rows$/ }).waitFor();
  // The statement can be edited, and the matching rows are then counted again.
  await statement.fill('DELETE FROM plant.pumps WHERE measure_value::double > 100');
  await dialog.getByRole('button', { name: 'Delete 1 row', exact: true }).click();
  await dialog.getByText('1 row deleted.').waitFor();
  await dialog.getByRole('button', { name: 'Close' }).click();
  await page.getByRole('status').getByText('59 rows in').waitFor();
});

test('the page of a table shows the comments on it and on its columns', async () => {
  await rowsOf(server().query, "COMMENT ON TABLE plant.pumps IS 'Ask the night shift'");
  await rowsOf(server().query, "COMMENT ON COLUMN plant.pumps.pump IS 'as painted on it'");
  const page = await open();
  await page.getByRole('link', { name: 'Tables' }).click();
  await page.getByRole('link', { name: 'pumps' }).click();
  await page.getByText('Ask the night shift').waitFor();
  await page.getByText('as painted on it').waitFor();
});
