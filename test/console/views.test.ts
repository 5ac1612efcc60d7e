/** Tests creating a materialized view from a query, and how the console shows views. */
import { expect, test } from 'vitest';
import { writeSql } from '../support/clients/browser.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { serveConsole } from './serve-console.ts';

const nowMs = Date.now();
const { server, open } = serveConsole(
  Array.from({ length: 60 }, (_, at) => ({
    Time: String(nowMs - Math.floor(at / 2) * 600_000),
    Dimensions: [{ Name: 'pump', Value: at % 2 === 0 ? 'north' : 'south' }],
    MeasureName: 'flow',
    MeasureValue: `${at}.5`,
  })),
);

test('Schedule creates a materialized view, and views are listed and shown as views', async () => {
  const rows = (sql: string) => rowsOf(server().query, sql);
  await rows(
    'CREATE VIEW plant.names AS SELECT array_agg(DISTINCT pump) AS pumps FROM plant.pumps',
  );
  const page = await open();
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const form = page.getByRole('dialog');
  const schedule = async (sql: string, rowCount: RegExp) => {
    await writeSql(page, sql);
    await page.keyboard.press('Control+Enter');
    await page.getByRole('status').getByText(rowCount).waitFor();
    await button('Schedule').click();
  };
  await schedule('SELECT time, measure_value::double AS flow FROM plant.pumps', /^60 rows in/);
  await form.getByText(/view is not possible here.*must GROUP BY bin/).waitFor();
  await button('Cancel').click();

  const select =
    'SELECT bin(time, 1h) AS hour, pump, max(measure_value::double) AS peak FROM plant.pumps';
  await schedule(`${select} WHERE time > ago(1h) GROUP BY 1, 2 ORDER BY 1`, /^[24] rows in/);
  await form.getByLabel('Retention in days').fill('400');
  await button('Create').click();
  const listed = page.getByRole('row').filter({ hasText: 'pumps_rollup' });
  await listed.getByRole('cell', { name: 'materialized view' }).waitFor();
  expect(await rows('SELECT * FROM plant.pumps_rollup ORDER BY 1, 2')).toEqual(
    await rows(`${select} GROUP BY 1, 2 ORDER BY 1, 2`),
  );
  const plain = page.getByRole('row').filter({ hasText: 'names' });
  expect(await plain.getByRole('button').allTextContents()).toEqual(['Delete']);
  await listed.getByRole('button', { name: 'Retention' }).click();
  await form.getByLabel('Days in the magnetic store').fill('500');
  await button('Save').click();
  await listed.getByText('500 d').waitFor();

  await listed.getByRole('link').click();
  await page.getByText('CREATE MATERIALIZED VIEW').waitFor();
  await button('Chart').click();
  await page.getByLabel('For each').selectOption('pump');
  const lines = page.locator('.legend-names .line-name');
  await expect.poll(() => lines.allTextContents()).toEqual(['north', 'south']);
  await button('Schedule').waitFor();
  expect(await button('Delete').count()).toBe(0);
  expect(await page.locator('.tree-row.table .type').allTextContents()).toEqual(['view', 'view']);
  await page.getByTitle('Show the newest rows of pumps_rollup').click();
  await page
    .getByRole('status')
    .getByText(/^1[02] rows in/)
    .waitFor();
  await button('names').click();
  await page.getByRole('status').getByText('1 row in').waitFor();
  await writeSql(page, 'SELECT cardinality(pumps), pumps[1], missing FROM plant.names');
  await expect.poll(() => page.locator('.cm-lintRange').allTextContents()).toEqual(['missing']);
});
