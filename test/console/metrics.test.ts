/** Tests the list of metrics and the query builder on a table of Prometheus metrics. */
import { CreateTableCommand, WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { expect, test } from 'vitest';
import { rowsOf } from '../support/sql/rows.ts';
import { serveConsole } from './serve-console.ts';

const nowMs = Date.now();
const sample = (MeasureName: string, label: string, Value: string, minutes: number) => ({
  MeasureName,
  MeasureValue: `${6000 - 120 * minutes}`,
  Time: `${nowMs - minutes * 60_000}`,
  Dimensions: [
    { Name: 'job', Value: 'node' },
    { Name: label, Value },
  ],
});
const { open, server } = serveConsole(
  Array.from({ length: 30 }, (_, at) => [
    sample(`memory_${at}_bytes`, 'bank', 'a', 0),
    sample('disk_reads_total', 'disk', 'sda', at),
    sample('disk_reads_total', 'disk', 'sdb', at),
  ]).flat(),
);

test('the first click lists the metrics, and a counter is charted as a rate', async () => {
  const page = await open();
  const statements: string[] = [];
  page.on('request', (request) => statements.push(request.postData() ?? ''));
  await page.getByRole('button', { name: 'pumps', exact: true }).click();
  const listed = page.getByRole('region', { name: 'Metrics' }).getByRole('button');
  await page.getByText('31 metrics').waitFor();
  expect(await listed.count()).toBe(31);
  expect(statements.filter((each) => each.includes('avg('))).toEqual([]);
  await page.getByLabel('Find a metric').fill('READ disk');
  await expect
    .poll(() => listed.allTextContents())
    .toEqual([expect.stringMatching(/^disk_reads_total counter .*disk/)]);
  await page.keyboard.press('Enter');
  // Each of the two disks counts 120 in a minute. The first rows have incomplete windows.
  const middleRows = async () => {
    await page.getByRole('grid').evaluate((grid) => grid.scrollTo(0, grid.scrollHeight / 2));
    return await page.getByRole('gridcell').allTextContents();
  };
  await expect.poll(middleRows).toContainEqual(expect.stringMatching(/^4(\.0)?$/));
  expect(await page.getByLabel('Show').inputValue()).toBe('rate');
  await page.getByRole('tab', { name: 'pumps' }).waitFor();

  await page.getByLabel('Measure').selectOption('choose from a list');
  await listed.filter({ hasText: 'memory_7_bytes' }).click();
  await page
    .getByRole('gridcell', { name: /^6,?000/ })
    .first()
    .waitFor();
  expect(await page.getByLabel('Show').inputValue()).toBe('avg');
});

test('finds a counter, charts its rate by its own labels, and takes PromQL', async () => {
  const page = await open({ isIntercepted: true });
  const options = (label: string) => page.getByLabel(label).locator('option').allTextContents();
  const lines = () => page.locator('.legend-names .line-name').allTextContents();
  await page.getByRole('button', { name: 'pumps', exact: true }).click();
  await page.getByRole('button', { name: /^memory_0_bytes/ }).click();
  await page.getByLabel('Find a name').fill('read disk');
  await expect
    .poll(() => options('Measure'))
    .toEqual(['choose from a list', 'disk_reads_total', 'memory_0_bytes']);
  // The width of bins is chosen while the console still waits for the description of the metric.
  await page.route('**', async (route) => {
    if (route.request().postData()?.includes('system.metadata.metrics'))
      await page.getByLabel('Every').selectOption('1 min');
    await route.fallback();
  });
  await page.keyboard.press('Enter');
  await expect.poll(async () => (await options('For each')).sort()).toEqual(['disk', 'job', '–']);
  expect(await page.getByLabel('Every').inputValue()).toBe('1m');
  await page.getByLabel('For each').selectOption('disk');
  await expect.poll(lines).toEqual(['sda', 'sdb']);
  const expression = page.getByRole('textbox', { name: 'PromQL' });
  expect(await expression.inputValue()).toMatch(/^sum by \(disk\) \(rate\(/);
  await expression.fill(`count_values('per_second', irate(disk_reads_total[5m])) * 4321`);
  await page.keyboard.press('Enter');
  await page
    .locator('.grid')
    .getByText(/8,?642/)
    .first()
    .waitFor();
});

test('the details of the table name the metrics and jobs with the most series', async () => {
  const page = await open();
  await page.goto(page.url().replace(/#.*|$/, '#tables=plant/pumps'));
  for (const name of ['disk_reads_total 2', 'node 32'])
    await expect.poll(() => page.getByRole('row', { name }).count()).toBe(1);
});

test('the buckets of a histogram get a line each', async () => {
  await rowsOf(server().query, 'CREATE SCHEMA web');
  const names = { DatabaseName: 'web', TableName: 'latency' };
  await server().write.send(new CreateTableCommand(names));
  const Records = [0, 1, 2, 3].flatMap((minutes) => [
    sample('wait_seconds_bucket', 'le', '0.5', minutes),
    sample('wait_seconds_bucket', 'le', '+Inf', minutes),
    sample('up', 'instance', 'a', minutes),
  ]);
  await server().write.send(new WriteRecordsCommand({ ...names, Records }));
  const page = await open();
  await page.goto(`${server().url}/console#tables=web/latency`);
  await page.getByRole('button', { name: 'Chart' }).click();
  await page.getByRole('button', { name: /^wait_seconds_bucket/ }).click();
  const lines = page.locator('.legend-names .line-name');
  await expect.poll(async () => (await lines.allTextContents()).sort()).toEqual(['+Inf', '0.5']);
});
