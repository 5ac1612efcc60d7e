/** Tests the welcome page of an empty server, and the paths from there to a chart. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openConsole, startBrowser } from '../support/clients/browser.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';

let server: Tessera;
let browser: Browser;

beforeAll(async () => {
  [server, browser] = await Promise.all([startTessera({ args: ['--in-memory'] }), startBrowser()]);
});

afterAll(async () => {
  await browser?.close();
  await server?.dispose();
});

test('one click loads sample data and charts it, without loading the editor first', async () => {
  const page = await openConsole(browser, server);
  await page.getByRole('heading', { name: 'Import files' }).waitFor();
  await page.getByText('AWS_ENDPOINT_URL_TIMESTREAM_WRITE=http').waitFor();
  const text = await page.getByRole('region', { name: 'First steps' }).textContent();
  expect(text).toContain(server.accessKeyId);
  expect(text).not.toContain(server.secretAccessKey);
  expect(await page.locator('.cm-content').count()).toBe(0);
  await page.getByRole('button', { name: 'Load sample data' }).click();
  await page.locator('.legend-names').getByText('cpu_utilization').waitFor({ timeout: 120_000 });
  await page.getByRole('treeitem', { name: 'IoTMulti' }).waitFor({ timeout: 120_000 });
  expect(page.complaints).toEqual([]);
  await page.context().close();
});

test('a file from last year is charted over its full time range', async () => {
  const page = await openConsole(browser, server);
  const days = Array.from({ length: 200 }, (_, day) => {
    const date = new Date(Date.UTC(2025, 0, 1 + day)).toISOString().slice(0, 10);
    return `${date},north,${10 + (day % 7)},${60 + (day % 5)}`;
  });
  const buffer = Buffer.from(['time,site,celsius,humidity', ...days].join('\n'));
  const file = { name: 'weather.csv', mimeType: 'text/csv', buffer };
  await page.getByLabel('Import a file').setInputFiles(file);
  await page.getByRole('button', { name: 'Import 200 rows' }).click();
  await page.getByRole('button', { name: 'Show the data' }).click();
  await page.getByRole('status').getByText('200 rows in').waitFor();
  const names = page.locator('.legend-names .line-name');
  await expect.poll(() => names.allTextContents()).toEqual(['celsius', 'humidity']);
  await page.context().close();
});

test('an import can be undone from its dialog', async () => {
  const page = await openConsole(browser, server);
  const buffer = Buffer.from('time,site,celsius\n2025-01-01,north,1.5\n2025-01-02,north,2.5');
  await page
    .getByLabel('Import a file')
    .setInputFiles({ name: 'wrong.csv', mimeType: 'text/csv', buffer });
  await page.getByRole('button', { name: 'Import 2 rows' }).click();
  await page.getByRole('button', { name: 'Undo' }).click();
  await page.getByText('2 rows removed.').waitFor();
  await page.getByRole('dialog').getByText('Close', { exact: true }).click();
  await page
    .getByLabel('Import a file')
    .setInputFiles({ name: 'wrong.csv', mimeType: 'text/csv', buffer });
  await page.getByText('"wrong" DROP COLUMN').waitFor();
  await page.context().close();
});

test('the import dialog asks which line is the header, and can accept short rows', async () => {
  const page = await openConsole(browser, server);
  const buffer = Buffer.from('place,site,kw\nhall,name,load\na,x,1.5\nb,y,2.5\nc,z\nd,z,3.5');
  await page
    .getByLabel('Import a file')
    .setInputFiles({ name: 'places.csv', mimeType: 'text/csv', buffer });
  await page.getByRole('button', { name: 'Continue if it describes the columns' }).click();
  await page.getByLabel('Accept rows that lack their last values').click();
  await expect.poll(() => page.getByLabel('Accept rows that lack').isChecked()).toBe(true);
  await page.getByLabel('Rows are identified by').selectOption('place');
  await page.getByRole('button', { name: 'Import 4 rows' }).click();
  await page.getByRole('button', { name: 'Show the data' }).click();
  await page.getByRole('status').getByText('4 rows in').waitFor();
  await page.context().close();
});
