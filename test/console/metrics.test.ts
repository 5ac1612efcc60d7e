/** Tests the query builder on a table of Prometheus metrics. */
import { expect, test } from 'vitest';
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
const { open } = serveConsole(
  Array.from({ length: 30 }, (_, at) => [
    sample(`memory_${at}_bytes`, 'bank', 'a', 0),
    sample('disk_reads_total', 'disk', 'sda', at),
    sample('disk_reads_total', 'disk', 'sdb', at),
  ]).flat(),
);

test('finds a counter, charts its rate by its own labels, and takes PromQL', async () => {
  const page = await open({ isIntercepted: true });
  const options = (label: string) => page.getByLabel(label).locator('option').allTextContents();
  const lines = () => page.locator('.legend-names .line-name').allTextContents();
  await page.getByRole('button', { name: 'pumps', exact: true }).click();
  await page.getByLabel('Find a name').fill('read disk');
  await expect.poll(() => options('Measure')).toEqual(['all', 'disk_reads_total']);
  // The label is chosen while the console still waits for the description of the metric.
  await page.route('**', async (route) => {
    if (route.request().postData()?.includes('system.metadata.metrics'))
      await page.getByLabel('For each').selectOption('disk');
    await route.fallback();
  });
  await page.keyboard.press('Enter');
  await expect.poll(async () => (await options('For each')).sort()).toEqual(['disk', 'job', '–']);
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
