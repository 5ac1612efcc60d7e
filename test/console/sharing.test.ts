/** Tests what the console stores per account, and the information it shows about tables. */
import {
  DescribeScheduledQueryCommand,
  ListScheduledQueriesCommand,
  paginateQuery,
} from '@aws-sdk/client-timestream-query';
import { WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { expect, test } from 'vitest';
import { type ConsolePage, writeSql } from '../support/clients/browser.ts';
import { signedHeaders } from '../support/clients/sign.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { serveConsole } from './serve-console.ts';

const nowMs = Date.now();
const { server, open } = serveConsole(
  Array.from({ length: 60 }, (_, at) => ({
    Time: String(nowMs - Math.floor(at / 3) * 60_000),
    Dimensions: [
      { Name: 'site', Value: 'the only one' },
      { Name: 'pump', Value: ['north', 'south', 'west'][at % 3] ?? '' },
    ],
    MeasureName: 'flow',
    MeasureValue: `${at}.5`,
  })),
);

async function run(page: ConsolePage, sql: string): Promise<void> {
  await writeSql(page, sql);
  await page.keyboard.press('Control+Enter');
  await page
    .getByRole('status')
    .getByText(/ in | after /)
    .waitFor();
}

test('other users can open a saved query by its link', async () => {
  const page = await open();
  await run(page, 'SELECT count(*) AS records FROM plant.pumps');
  await page.getByRole('button', { name: 'Saved' }).click();
  await page.getByLabel('Name').fill('How many?');
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await page.getByRole('button', { name: 'How many?', exact: true }).waitFor();
  const other = await open();
  await other.goto(`${server().url}/console#saved=${encodeURIComponent('How many?')}`);
  await other.getByRole('gridcell', { name: '60' }).waitFor();
  await other.locator('.cm-content').getByText('AS records').waitFor();
});

test('results are pinned to a dashboard, which has a URL and follows the time range', async () => {
  const page = await open();
  await run(page, 'SELECT time, pump, measure_value::double FROM plant.pumps WHERE $__timeFilter');
  const pin = async (title: string) => {
    await page.getByRole('button', { name: 'Pin' }).click();
    await page.getByLabel('Title').fill(title);
    await page.getByLabel('Dashboard').fill('Pumps & more');
    await page.keyboard.press('Enter');
    await page.getByRole('region', { name: title }).waitFor();
  };
  await pin('Flow');
  await page.getByRole('link', { name: 'Query' }).click();
  await run(page, 'SELECT pump, max(measure_value::double) AS most FROM plant.pumps GROUP BY 1');
  await pin('Most');
  const other = await open();
  await other.goto(page.url());
  await other.reload();
  const names = other.getByRole('region', { name: 'Flow' }).locator('.legend-names .line-name');
  await expect.poll(() => names.allTextContents()).toEqual(['north', 'south', 'west']);
  await other
    .getByRole('region', { name: 'Most' })
    .getByRole('rowheader', { name: 'west' })
    .waitFor();
  await other.getByRole('button', { name: 'Remove Most' }).click();
  await other.getByRole('region', { name: 'Most' }).waitFor({ state: 'hidden' });
  // The first page still shows that panel. Removing it again must not remove another one.
  await page.getByRole('button', { name: 'Remove Most' }).click();
  await page.getByRole('region', { name: 'Most' }).waitFor({ state: 'hidden' });
  expect(await page.getByRole('region', { name: 'Flow' }).count()).toBe(1);
  await other.getByRole('button', { name: /^last hour/ }).click();
  await other.getByLabel('From').fill('2020-01-01');
  await other.getByLabel('To', { exact: true }).fill('2020-01-02');
  await other.getByRole('button', { name: 'Apply' }).click();
  await other.getByText('No rows in this range.').waitFor();
});

test('a dashboard never runs a statement that writes, regardless of its author', async () => {
  const text = "UNLOAD (SELECT 1) TO 's3://bucket/folder'";
  const Content = JSON.stringify({ panels: [{ title: 'Trap', text, look: {} }] });
  const body = Buffer.from(JSON.stringify({ Kind: 'DASHBOARD', Name: 'Bad', Content }));
  const headers = signedHeaders(server(), 'Timestream_20181101.UpdateSavedView', body);
  expect((await fetch(server().url, { method: 'POST', headers, body })).status).toBe(200);
  const page = await open();
  const statements: string[] = [];
  page.on('request', (request) => statements.push(request.postData() ?? ''));
  await page.goto(`${server().url}/console#dashboards=Bad`);
  await page.getByText('can only be run in the editor').waitFor();
  expect(statements.filter((each) => each.includes('UNLOAD'))).toEqual([]);
});

test('the history shows the outcome of a statement', async () => {
  const page = await open();
  await run(page, 'SELECT 1 AS fine');
  await run(page, 'SELECT nothing FROM plant.pumps');
  await page.getByRole('button', { name: 'History' }).click();
  await page.getByRole('button', { name: /1 row, .* SELECT 1 AS fine/ }).waitFor();
  await page.getByRole('button', { name: /failed, .* SELECT nothing/ }).waitFor();
});

test("scheduling a chart's query prefills the form", async () => {
  const page = await open();
  await page.getByRole('button', { name: 'pumps', exact: true }).click();
  await page.getByLabel('For each').selectOption('pump');
  await page.locator('.legend-names').getByText('north').waitFor();
  await page.getByRole('button', { name: 'Schedule' }).click();
  await page.getByRole('button', { name: 'Use a scheduled query' }).click();
  const form = page.getByRole('dialog');
  const statement = form.getByLabel('Statement');
  const original = await statement.inputValue();
  await statement.fill(original.replace(/bin\(time, \w+\)/, "date_trunc('month', time)"));
  await form.getByText('can only be fitted to bins such as').waitFor();
  await statement.fill(original.replace(/bin\(time, \w+\)/, 'bin(time, 2h)'));
  await form.locator('[name=schedule]').fill('rate(3 hours)');
  const window = 'time >= bin(@scheduled_runtime, 2h) - 4h AND time < bin(@scheduled_runtime, 2h)';
  await form.getByRole('status').getByText(window).waitFor();
  await page.getByRole('button', { name: 'Create' }).click();
  const row = page.getByRole('row').filter({ hasText: 'plant.pumps_hourly' });
  await row.getByRole('button', { name: 'Run now' }).click();
  await page.getByRole('button', { name: 'Run', exact: true }).click();
  const { ScheduledQueries } = await server().query.send(new ListScheduledQueriesCommand({}));
  expect(ScheduledQueries?.map(({ Name }) => Name)).toEqual(['pumps_hourly']);
  const ScheduledQueryArn = ScheduledQueries?.[0]?.Arn;
  const made = await server().query.send(new DescribeScheduledQueryCommand({ ScheduledQueryArn }));
  expect(made.ScheduledQuery?.QueryString).toContain(window);
  await page.reload();
  await row.getByText('manual trigger success').waitFor();
});

test('a table shows which dimension drives its cardinality, and what its columns contain', async () => {
  const record = { MeasureName: 'flow', MeasureValue: '1', Time: '1' };
  const names = { DatabaseName: 'plant', TableName: 'pumps' };
  const ancient = { ...record, Dimensions: [{ Name: 'pump', Value: 'north' }] };
  const written = server().write.send(new WriteRecordsCommand({ ...names, Records: [ancient] }));
  await expect(written).rejects.toThrow('have been rejected');
  const page = await open();
  await page.getByRole('link', { name: 'Tables' }).click();
  await page.getByRole('link', { name: 'pumps', exact: true }).click();
  await page.getByText(/^1 record was rejected .* outside the time range/).waitFor();
  await page.getByText('Cardinality: 3 series').waitFor();
  const rows = page.getByRole('row');
  await rows.filter({ hasText: /^pump31/ }).waitFor();
  await rows.filter({ hasText: /^site13/ }).waitFor();
  await page.getByRole('button', { name: /^flow/ }).click();
  await page.getByText('59.5').waitFor();
  await expect.poll(() => page.locator('.histogram button').count()).toBe(24);
  await page.getByRole('button', { name: /^pump / }).click();
  await page.getByRole('button', { name: 'west', exact: true }).click();
  await page.locator('.cm-content').getByText("AND pump = 'west'").waitFor();
});

test('a dashboard has its range, zone and refresh interval in every browser', async () => {
  const page = await open({ timezoneId: 'Asia/Tokyo' });
  await page.getByRole('button', { name: /^last hour/ }).click();
  await page.getByLabel('Time zone').selectOption('local');
  await page.getByRole('button', { name: 'last 7 days' }).click();
  await run(
    page,
    `SELECT 'span ' || CAST(($__timeTo - $__timeFrom) / 3600000 AS varchar) AS hours,
      TIMESTAMP '2026-01-01 00:00:00' AS noted`,
  );
  await page.getByRole('button', { name: 'Pin' }).click();
  await page.getByLabel('Title').fill('Span');
  await page.getByLabel('Dashboard').fill('Week');
  await page.keyboard.press('Enter');
  // The editor has the same result and controls, so only the title shows that the page has changed.
  const panel = page.getByRole('region', { name: 'Span' });
  await panel.getByRole('gridcell', { name: 'span 168' }).waitFor();
  const saved = page.waitForResponse(
    (response) => response.request().postData()?.includes('refreshMs\\":300000') === true,
  );
  await page.getByLabel('Refresh').selectOption('every 5 min');
  await saved;

  const other = await open({ timezoneId: 'America/Denver' });
  await other.goto(page.url());
  await other.getByRole('gridcell', { name: 'span 168' }).waitFor();
  await other.getByText('2026-01-01 09:00:00').waitFor();
  expect(await other.getByLabel('Refresh').inputValue()).toBe('every 5 min');
  // The visitor's own settings are back outside the dashboard.
  await other.getByRole('link', { name: 'Query' }).click();
  await expect.poll(() => other.getByLabel('Refresh').inputValue()).toBe('Refresh: off');
});

test('a click on a forecast charts its future rows, and so does its panel on a dashboard', async () => {
  for (const QueryString of [
    'CREATE TABLE plant.forecast (time timestamp, kwh double) WITH (future_window = 7d)',
    `INSERT INTO plant.forecast
      SELECT t, 20 FROM UNNEST(sequence(now() + 1d, now() + 2d, 1h)) AS hours (t)`,
  ]) {
    for await (const _ of paginateQuery({ client: server().query }, { QueryString }));
  }
  const page = await open();
  await page.getByRole('button', { name: 'forecast', exact: true }).click();
  await page.getByRole('status').getByText('25 rows in').waitFor();

  const pin = async (title: string, board: string) => {
    await page.getByRole('button', { name: 'Pin', exact: true }).click();
    await page.getByLabel('Title').fill(title);
    await page.getByLabel('Dashboard').fill(board);
    await page.keyboard.press('Enter');
    return page.getByRole('region', { name: title });
  };
  const forecast = await pin('Tomorrow', 'Plan');
  await forecast.getByText(/^last hour and next [23] days/).waitFor();
  await forecast.getByText('Times in UTC').waitFor();
  // Another panel ends now, until the whole dashboard is told to reach into the future.
  await page.getByRole('link', { name: 'Query' }).click();
  await run(page, "SELECT 'hours: ' || CAST(($__timeTo - $__timeFrom) / 3600000 AS varchar)");
  const span = await pin('Span', 'Plan');
  await span.getByText('hours: 1', { exact: true }).waitFor();
  await forecast.locator('canvas').first().waitFor();
  await page.getByRole('button', { name: /^last hour/ }).click();
  await page.getByLabel('Future').selectOption('next 7 days');
  await span.getByText('hours: 169').waitFor();
  const other = await open();
  await other.goto(page.url());
  await other.getByRole('button', { name: /^last hour and next 7 days/ }).waitFor();
  await other.getByRole('button', { name: /^last hour/ }).click();
  await other.getByRole('button', { name: 'last day' }).click();
  await other.getByText('hours: 192').waitFor();
});

test('the whole reason of a rejection is inside the window', async () => {
  const Dimensions = [{ Name: 'pump', Value: 'east' }];
  const record = { Dimensions, MeasureName: 'flow', Time: String(nowMs) };
  const write = (MeasureValue: string) =>
    server().write.send(
      new WriteRecordsCommand({
        DatabaseName: 'plant',
        TableName: 'pumps',
        Records: [{ ...record, MeasureValue }],
      }),
    );
  await write('1');
  await expect(write('2')).rejects.toThrow('have been rejected');
  const page = await open({ viewport: { width: 900, height: 800 } });
  await page.getByRole('link', { name: 'Now', exact: true }).click();
  const { x, width } = (await page.getByText('A record already exists').boundingBox())!;
  expect(x + width).toBeLessThanOrEqual(900);
});

test('a lookup table is shown without times, charts and retention', async () => {
  for (const sql of [
    'CREATE TABLE plant.devices (id bigint PRIMARY KEY, hall varchar, max_celsius double)',
    "INSERT INTO plant.devices VALUES (1, 'east', 8), (2, 'west', 4), (3, 'west', 6)",
  ])
    await rowsOf(server().query, sql);
  const page = await open();
  await page.getByRole('link', { name: 'Tables' }).click();
  const listed = page.getByRole('row').filter({ hasText: 'devices' });
  await listed.getByText('lookup table').waitFor();
  expect(await listed.getByRole('button').allTextContents()).toEqual(['Delete']);
  expect(await listed.textContent()).not.toMatch(/\d|accepted|measure name/);
  await listed.getByRole('link').click();
  await page.getByText('its rows have no time').waitFor();
  await page.getByRole('button', { name: /^hall/ }).click();
  await page.getByRole('button', { name: 'west' }).waitFor();
  expect(await page.locator('.card h2').allTextContents()).toEqual(['Rows', 'Size']);
  expect(await page.getByRole('main').textContent()).not.toMatch(
    /Chart|Tiles|Newest|series|range|measure/i,
  );
  await page.getByRole('button', { name: 'west' }).click();
  await page.getByRole('status').getByText('2 rows in').waitFor();
  await page.getByRole('button', { name: /^last hour/ }).waitFor();
  await page.getByRole('button', { name: 'devices', exact: true }).click();
  await page.getByRole('link', { name: '3 rows', exact: true }).waitFor();
});

test('the page of a table follows its time column, primary key and future rows', async () => {
  for (const sql of [
    `CREATE TABLE plant.prices (valid_at timestamp, market varchar, eur double, PRIMARY KEY (market, valid_at))
      WITH (time_column = 'valid_at', future_window = 7d)`,
    "INSERT INTO plant.prices VALUES (now() + 73h, 'north', 1), (now() + 1d, 'south', 3)",
  ])
    await rowsOf(server().query, sql);
  const page = await open();
  await page.goto(`${server().url}/console#tables=plant/prices`);
  await page.getByText('The time column is valid_at. Rows may lie up to 7 d in').waitFor();
  await page.getByText('in 3 d', { exact: true }).waitFor();
  await page.getByText('Cardinality: 2 series').waitFor();
  expect(await page.getByRole('rowheader').allTextContents()).toEqual(['market']);
  await page.getByRole('button', { name: /^eur/ }).click();
  await page.locator('.histogram button').first().click();
  await page.getByRole('status').getByText('1 row in').waitFor();
});
