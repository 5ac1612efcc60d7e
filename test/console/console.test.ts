/** Tests the console in a real browser against a real server. */
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  DescribeTableCommand,
} from '@aws-sdk/client-timestream-write';
import { parquetWriteBuffer } from 'hyparquet-writer';
import type { Locator } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { writeSql } from '../support/clients/browser.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { serveConsole } from './serve-console.ts';

const MARKUP = '<img src=x onerror="document.title=1">\u202e "quoted"\nsecond line';
const MINUTES = 60;

const nowMs = Date.now();
const { server, browser, open } = serveConsole(
  Array.from({ length: MINUTES }, (_, minute) => ({
    Time: String(nowMs - minute * 60_000),
    Dimensions: [{ Name: 'pump', Value: minute % 2 === 0 ? 'north' : MARKUP }],
    MeasureName: 'flow',
    MeasureValue: `${minute}.5`,
    MeasureValueType: 'DOUBLE' as const,
  })),
);

const FLOW =
  "SELECT bin(time, 1m) AS minute, pump, avg(measure_value::double) AS flow\nFROM plant.pumps WHERE measure_name = 'flow' AND time > ago(2h) GROUP BY 1, 2 ORDER BY 1";

describe('the console', () => {
  test('signs in with the printed link, and keeps the secret out of the URL', async () => {
    const page = await open();
    expect(page.url()).toBe(`${server().url}/console`);
    await page.getByRole('button', { name: 'pumps' }).click();
    await page.getByRole('treeitem', { name: 'measure_value::double' }).waitFor();
    await page.reload();
    await page.locator('.cm-content').waitFor();
  });

  test('loads at most 100 kB before it can be used, and 250 kB with the editor', async () => {
    const page = await open();
    const bytesOf = async (isCounted: string) => {
      const all = `performance.getEntriesByType('resource').filter(${isCounted})`;
      const sizes = await page.evaluate(`${all}.map(({ encodedBodySize }) => encodedBodySize)`);
      return (sizes as number[]).reduce((sum, each) => sum + each, 0);
    };
    const named =
      "[...document.head.querySelectorAll('script, link')].map((one) => one.src || one.href)";
    const first = await bytesOf(`({ name }) => ${named}.includes(name)`);
    expect(first).toBeGreaterThan(10_000);
    expect(first).toBeLessThan(100_000);
    await page.waitForLoadState('networkidle');
    const whole = await bytesOf('({ name }) => /[.](js|css)$/.test(name)');
    expect(whole).toBeGreaterThan(first);
    expect(whole).toBeLessThan(250_000);
  });

  test('asks for a key without the link, and says when it is wrong', async () => {
    const context = await browser().newContext();
    const page = await context.newPage();
    await page.goto(`${server().url}/`);
    await page.getByLabel('Access key id').fill(server().accessKeyId);
    await page.getByLabel('Secret access key').fill('wrong');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('alert').getByText('rejected this key').waitFor();
    await page.getByLabel('Secret access key').fill(server().secretAccessKey);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.locator('.cm-content').waitFor();
    await context.close();
  });

  test("runs a query and draws its chart, and zooming changes the query's time range", async () => {
    const page = await open();
    await writeSql(page, FLOW);
    await page.keyboard.press('Control+Enter');
    await page.getByRole('status').getByText(`${MINUTES} rows in`).waitFor();
    const box = (await page.locator('.chart .u-over').boundingBox())!;
    await page.mouse.move(box.x + box.width * 0.6, box.y + 50);
    await page.mouse.down();
    await page.mouse.move(box.x + box.width * 0.9, box.y + 60, { steps: 4 });
    await page.mouse.up();
    await page.locator('.cm-content').getByText('BETWEEN TIMESTAMP ').waitFor();
    await page
      .getByRole('status')
      .getByText(/^(1\d|2[0-5]) rows in/)
      .waitFor();
  });

  test('underlines an error at its position, and shows the message', async () => {
    const page = await open();
    await writeSql(page, 'SELECT pupm FROM plant.pumps');
    const mark = page.locator('.cm-lintRange-error');
    await mark.waitFor();
    expect(await mark.textContent()).toBe('pupm');
    await mark.hover();
    await page.getByText("Column 'pupm' does not exist").first().waitFor();
  });

  test('completes tables, and columns of the tables that the statement names', async () => {
    const page = await open();
    await writeSql(page, 'SELECT  FROM plant.pu');
    await page.keyboard.press('Control+Space');
    await page.locator('.cm-completionLabel', { hasText: 'pumps' }).waitFor();
    await page.keyboard.press('Escape');
    await writeSql(page, 'SELECT meas FROM plant.pumps');
    for (let i = 0; i < ' FROM plant.pumps'.length; i++) await page.keyboard.press('ArrowLeft');
    await page.keyboard.press('Control+Space');
    await page.locator('.cm-completionLabel', { hasText: 'measure_value::double' }).waitFor();
  });

  test('cancels a long-running query', async () => {
    const page = await open();
    const many = 'UNNEST(sequence(1, 10000))';
    await writeSql(
      page,
      `SELECT count(sqrt(a * b + c)) FROM ${many} AS x (a), ${many} AS y (b), ${many} AS z (c)`,
    );
    await page.keyboard.press('Control+Enter');
    await page.getByRole('button', { name: 'Stop' }).click();
    await page.getByRole('status').getByText('stopped after').waitFor();
  });

  test('cancels a query on Esc, wherever the focus is', async () => {
    const page = await open();
    const many = 'UNNEST(sequence(1, 10000))';
    await writeSql(
      page,
      `SELECT count(sqrt(a * b + c)) FROM ${many} AS x (a), ${many} AS y (b), ${many} AS z (c)`,
    );
    await page.getByRole('button', { name: 'Run' }).click();
    await page.getByRole('button', { name: 'Stop' }).waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('status').getByText('stopped after').waitFor();
  });

  test('keeps the results of several statements apart', async () => {
    const page = await open();
    const three = (name: string) => `SELECT ${name} FROM UNNEST(sequence(1, 3)) AS t (${name})`;
    await writeSql(page, `${three('a')};\n${three('b')}`);
    await page.keyboard.press('Control+Shift+Enter');
    await page.getByRole('tab', { name: /^2\..*✓/ }).waitFor();
    const head = page.getByRole('columnheader').getByRole('button');
    await head.click();
    await head.click();
    const cells = page.getByRole('gridcell');
    expect(await cells.allTextContents()).toEqual(['3', '2', '1']);
    await page.getByRole('tab', { name: /^2\./ }).click();
    await page.getByRole('columnheader', { name: 'b' }).waitFor();
    expect(await cells.allTextContents()).toEqual(['1', '2', '3']);
  });

  test('keeps separate editor contents per window, and opens a link in an existing window', async () => {
    const page = await open();
    await writeSql(page, 'SELECT 1');
    const other = await page.context().newPage();
    await other.goto(page.url());
    await writeSql(other, 'SELECT 2');
    await other.close();
    await page.reload();
    await page.locator('.cm-content').getByText('SELECT 1').waitFor();
    const query = encodeURIComponent(JSON.stringify({ text: 'SELECT 3' }));
    await page.goto(`${page.url()}#query=${query}`);
    await page.locator('.cm-content').getByText('SELECT 3').waitFor();
  });

  test("keeps each tab's undo history, even while another page is shown", async () => {
    const page = await open();
    await writeSql(page, 'SELECT 1');
    await page.getByRole('button', { name: 'New query' }).click();
    await writeSql(page, 'SELECT 2');
    await page.getByRole('tab', { name: 'SELECT 1' }).click();
    await page.getByRole('link', { name: 'Now' }).click();
    await page.getByRole('link', { name: 'Query' }).click();
    await page.locator('.cm-content').getByText('SELECT 1').waitFor();
    for (let i = 0; i < 3; i++) await page.keyboard.press('Control+Z');
    await page.locator('.cm-content').getByText('SHOW DATABASES').waitFor();
    await page.getByRole('tab', { name: 'SELECT 2' }).click();
    await page.locator('.cm-content').getByText('SELECT 2').waitFor();
  });

  test('renders strings from data as plain text', async () => {
    const page = await open();
    await writeSql(page, FLOW);
    await page.keyboard.press('Control+Enter');
    await page.getByRole('gridcell').getByText('<img src=x').first().waitFor();
    expect(await page.locator('img').count()).toBe(0);
    expect(await page.title()).toBe('Tessera');
  });

  test('draws the tiles of a table, and shows details of the selected one', async () => {
    const page = await open();
    await page.goto(`${server().url}/console#tiles`);
    await page.getByRole('button', { name: /^Tile \d+, 60 rows/ }).click();
    await page.getByText('60 rows,').waitFor();
  });

  test('creates a table from a form that shows the equivalent AWS CLI command', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'Tables' }).click();
    await page.getByRole('button', { name: 'New table' }).click();
    await page.getByLabel('Name', { exact: true }).fill('valves');
    await page.getByText('--table-name valves').waitFor();
    await page.getByRole('button', { name: 'Create' }).click();
    await page.getByRole('rowheader', { name: 'valves' }).waitFor();
  });

  test('changes the retention of a table, and nothing else', async () => {
    const names = { DatabaseName: 'plant', TableName: 'tanks' };
    const late = {
      EnableMagneticStoreWrites: true,
      MagneticStoreRejectedDataLocation: { S3Configuration: { BucketName: 'reports' } },
    };
    await server().write.send(
      new CreateTableCommand({ ...names, MagneticStoreWriteProperties: late }),
    );
    const page = await open();
    await page.getByRole('link', { name: 'Tables' }).click();
    const row = page.getByRole('row').filter({ hasText: 'tanks' });
    await row.getByRole('button', { name: 'Retention' }).click();
    await page.getByLabel('Hours in the memory store').fill('3');
    await page.getByText('Saving it deletes the older rows for good').waitFor();
    await page.getByRole('button', { name: 'Save' }).click();
    await row.getByText('3 h').waitFor();
    const { Table } = await server().write.send(new DescribeTableCommand(names));
    expect(Table?.MagneticStoreWriteProperties).toMatchObject(late);
  });

  test('imports a dropped file after previewing its column mapping', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'Tables' }).click();
    const rows = ['\ufeffDatum;Ort;Grad', '31.01.2026 08:00;Köln;1,5', '31.01.2126 08:00;Köln;2,5'];
    const buffer = Buffer.from(rows.join('\r\n'));
    const file = { name: 'wetter.csv', mimeType: 'text/csv', buffer };
    await page.getByLabel('Import a file').setInputFiles(file);
    const place = page.getByLabel('What Ort becomes');
    expect(await place.inputValue()).toBe('dimension');
    await place.selectOption('measure');
    await page.getByText('varchar').waitFor();
    await place.selectOption('dimension');
    await page.getByLabel('Database').fill('n o');
    await page.getByRole('button', { name: 'Import 2 rows' }).click();
    await page.getByRole('alert').getByText('characters that are not allowed').waitFor();
    await page.getByLabel('Database').fill('plant');
    await page.getByRole('button', { name: 'Import 2 rows' }).click();
    await page.getByText('1 row stored, 1 rejected').waitFor();
    await page.getByText('Line 3: The record timestamp').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    await page.getByRole('rowheader', { name: 'wetter' }).waitFor();
  });

  test('asks about ids that a spreadsheet has truncated, and for the time zone', async () => {
    const page = await open({ timezoneId: 'Europe/Berlin' });
    await page.getByRole('link', { name: 'Tables' }).click();
    const file = (name: string, rows: readonly string[]) => ({
      name,
      mimeType: 'text/csv',
      buffer: Buffer.from(rows.join('\n')),
    });
    const today = new Date().toISOString().slice(0, 10);
    await page
      .getByLabel('Import a file')
      .setInputFiles(file('meters.csv', ['time,meter_id,kwh', `${today} 00:00,1.2E+12,1.5`]));
    await page.getByText("Line 2, column meter_id: '1.2E+12'. A spreadsheet").waitFor();
    await page.getByRole('button', { name: 'Skip the column' }).click();
    expect(await page.getByLabel('What meter_id becomes').inputValue()).toBe('left out');
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    await page
      .getByLabel('Import a file')
      .setInputFiles(
        file('b.csv', [',time,host,load', `0,${today} 00:00,a,1.5`, `1,${today} 00:00,b,2.5`]),
      );
    expect(await page.getByLabel('What column_1 becomes').inputValue()).toBe('left out');
    await page.getByLabel('Time zone of the file').selectOption('Europe/Berlin');
    await page.getByRole('button', { name: 'Import 2 rows' }).click();
    await page.getByText('2 rows stored').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    const times = await rowsOf(server().query, 'SELECT min(time) FROM plant.b_rows');
    expect(times[0]?.[0]).toMatch(/ 2[23]:00:00/);
  });

  test('imports several files into one table, and offers to distinguish them by file name', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'Tables' }).click();
    const files = ['north', 'south'].map((name, at) => ({
      name: `${name}.csv`,
      mimeType: 'text/csv',
      buffer: Buffer.from(`time,celsius\n${new Date().toISOString().slice(0, 10)}T00:00Z,2${at}\n`),
    }));
    await page.getByLabel('Import a file').setInputFiles(files);
    await page.getByText('north.csv and south.csv have different values').waitFor();
    await page.getByLabel('Table').fill('loggers');
    await page.getByRole('button', { name: 'Add the file name as a dimension' }).click();
    await page.getByRole('button', { name: 'Import 2 rows' }).click();
    await page.getByText('2 rows stored').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    const rows = await rowsOf(server().query, 'SELECT file, celsius FROM plant.loggers ORDER BY 1');
    expect(rows).toEqual([
      ['north', '20'],
      ['south', '21'],
    ]);
  });

  test('notices a table that was created elsewhere when the user returns', async () => {
    const page = await open();
    await page.getByRole('treeitem', { name: 'pumps' }).waitFor();
    const names = { DatabaseName: 'plant', TableName: 'made_elsewhere' };
    await server().write.send(new CreateTableCommand(names));
    await page.evaluate("dispatchEvent(new Event('focus'))");
    await page.getByRole('treeitem', { name: 'made_elsewhere' }).waitFor();
  });

  test('waits for a server that is not responding yet, then signs in', async () => {
    const page = await open({ isIntercepted: true });
    await page.route(/:\d+\/$/, (route) => route.abort());
    await page.reload();
    await page.getByRole('alert').getByText('is not responding').waitFor();
    await page.unrouteAll();
    await page.locator('.cm-content').waitFor();
  });

  test('retries failed loads as soon as the server responds again', async () => {
    const page = await open({ isIntercepted: true });
    await page.route(/./, (route) => route.abort());
    await page.getByRole('link', { name: 'Tables' }).click();
    await page.getByRole('alert').getByText('is not responding').waitFor();
    await page.unrouteAll();
    await page.getByRole('rowheader', { name: 'pumps' }).waitFor();
  });

  test('asks for a new key when the current one is rejected, and keeps editor contents', async () => {
    const page = await open({ isIntercepted: true });
    await writeSql(page, 'SELECT 1 AS kept');
    await page.route(/:\d+\/$/, (route) => {
      const headers = route.request().headers();
      const authorization = headers['authorization']?.replace(/Signature=./, 'Signature=0x');
      return route.continue({ headers: { ...headers, authorization: authorization ?? '' } });
    });
    await page.keyboard.press('Control+Enter');
    await page.getByText('no longer accepts the key').waitFor();
    await page.unrouteAll();
    await page.getByLabel('Access key id').fill(server().accessKeyId);
    await page.getByLabel('Secret access key').fill(server().secretAccessKey);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.locator('.cm-content').getByText('SELECT 1 AS kept').waitFor();
  });

  test('imports Parquet with a lazily loaded module', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'Tables' }).click();
    const columnData = [
      { name: 'time', data: [new Date(), new Date(Date.now() - 1000)], type: 'TIMESTAMP' },
      { name: 'city', data: [' Köln ', 'NULL'], type: 'STRING' },
      { name: 'celsius', data: [21.5, 22], type: 'DOUBLE' },
    ] as const;
    const buffer = Buffer.from(parquetWriteBuffer({ columnData: [...columnData] as never }));
    const file = { name: 'heat.parquet', mimeType: 'application/octet-stream', buffer };
    await page.getByLabel('Import a file').setInputFiles(file);
    await page.getByText('double').waitFor();
    await page.keyboard.press('Enter');
    await page.getByText('2 rows stored').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    await page.getByRole('rowheader', { name: 'heat' }).waitFor();
    const cities = await rowsOf(server().query, 'SELECT city FROM plant.heat ORDER BY 1');
    expect(cities).toEqual([[' Köln '], ['NULL']]);
  });

  test("shows the server's current activity", async () => {
    const page = await open();
    await page.getByRole('link', { name: 'Now' }).click();
    await page.getByText('Rows in memory').waitFor();
    await page.getByText(/^6\d$/).waitFor();
  });

  test('asks for a reload when an upgrade has replaced its modules', async () => {
    const page = await open({ isIntercepted: true });
    await page.route(/tiles-.*[.]js$/, (route) => route.fulfill({ status: 404 }));
    await page.goto(`${server().url}/console#tiles`);
    await page.getByRole('alert').getByText('The server was updated').waitFor();
    await page.unroute(/tiles-.*[.]js$/);
    await page.getByRole('button', { name: 'Reload', exact: true }).click();
    await page.getByRole('heading', { name: 'Tiles' }).waitFor();
  });

  test('can be used by keyboard alone', async () => {
    const page = await open();
    await page.keyboard.press('Control+A');
    await page.keyboard.insertText("SELECT 'by' AS hand, 2 AS n");
    await page.keyboard.press('Control+Enter');
    await page.getByRole('gridcell').getByText('by').waitFor();
    await page.keyboard.press('Tab');
    const grid = page.locator('.grid:focus');
    for (let i = 0; i < 30 && (await grid.count()) === 0; i++) await page.keyboard.press('Tab');
    await page.keyboard.press('ArrowRight');
    expect(await page.locator('[role=gridcell].active').textContent()).toBe('2');
    await page.keyboard.press('?');
    await page.getByRole('dialog').getByText('run all statements').waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'hidden' });
  });

  test.each([360, 390])(
    'fits into a window %i pixels wide, without scrolling sideways',
    async (width) => {
      const page = await open({ viewport: { width, height: 800 } });
      await writeSql(page, FLOW);
      await page.getByRole('button', { name: 'Run' }).click();
      await page.getByRole('gridcell').first().waitFor();
      const isWider = 'document.documentElement.scrollWidth > innerWidth';
      expect(await page.evaluate(isWider)).toBe(false);
      const isInside = async (part: Locator) => {
        const { x = -1, width: own = 0 } = (await part.boundingBox()) ?? {};
        return x >= 0 && x + own <= width;
      };
      expect(await isInside(page.getByRole('button', { name: 'Explain' }))).toBe(true);
      expect(await isInside(page.getByLabel('Refresh'))).toBe(true);
      expect(await isInside(page.getByRole('button', { name: 'Saved' }))).toBe(true);
      await page.getByRole('button', { name: /^last hour/ }).click();
      expect(await isInside(page.getByRole('button', { name: 'Apply' }))).toBe(true);
      await page.keyboard.press('Escape');
      const scrollers = `[...document.querySelectorAll('main, main *')].filter(
      (one) => one.scrollWidth > one.clientWidth && /auto|scroll/.test(getComputedStyle(one).overflowX),
    ).map((one) => one.outerHTML)`;
      for (const name of ['Dashboards', 'Alerts', 'Now', 'Tiles', 'Tables']) {
        if (name === 'Tiles') await page.goto(`${server().url}/console#tiles`);
        else await page.getByRole('link', { name }).click();
        await page.getByRole('heading', { name, exact: true }).waitFor();
        if (name === 'Tables') await page.getByText('measure name').first().waitFor();
        expect(await page.evaluate(isWider)).toBe(false);
        expect(await page.evaluate(scrollers)).toEqual([]);
      }
      const rows = 'time,first_site,second_site,third_site,n\n2026-12-18,a,b,c,1\n';
      const file = { name: 'wide.csv', mimeType: 'text/csv', buffer: Buffer.from(rows) };
      await page.getByLabel('Import a file').setInputFiles(file);
      expect(await isInside(page.getByRole('button', { name: 'Import 1 row' }))).toBe(true);
    },
  );

  test('renders only the visible entries of a long table list, and finds their columns', async () => {
    const DatabaseName = 'many';
    await server().write.send(new CreateDatabaseCommand({ DatabaseName }));
    for (let at = 0; at < 200; at++) {
      await server().write.send(new CreateTableCommand({ DatabaseName, TableName: `table_${at}` }));
    }
    const page = await open();
    const items = page.getByRole('treeitem');
    await page.getByRole('treeitem', { name: 'many' }).getByRole('button').click();
    await page.getByRole('treeitem', { name: 'table_0' }).waitFor();
    expect(await items.count()).toBeLessThan(60);
    await page.getByRole('searchbox').fill('PUM');
    await page.getByRole('treeitem', { name: 'pump varchar' }).waitFor();
    expect(await items.count()).toBe(3);
    await page.getByRole('searchbox').press('ArrowDown');
    for (const key of ['ArrowDown', 'Enter']) await page.keyboard.press(key);
    await page.getByRole('status').getByText('rows in').waitFor();
    await page.locator('.chart').getByText('flow').waitFor();
  });
});
