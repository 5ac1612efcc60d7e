/**
 * `npm run screenshots`: regenerates the console screenshots in docs/images/ from a server with
 * sample data. It needs Debian's chromium-headless-shell.
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { chromium } from 'playwright-core';

const require = createRequire(import.meta.url);
const { prepare, root } = require('./prepare.cjs');

prepare();
const program = join(root, 'bin', 'tessera.cjs');
const images = join(root, 'docs', 'images');
mkdirSync(images, { recursive: true });

/** One alert that fires at once for the busiest regions, and one that stays pending. */
const ALERTS = [
  ['high_cpu EVERY 1m', 'critical', 'cpu_utilization'],
  ['high_memory EVERY 1m FOR 1h', 'warning', 'memory_utilization'],
].map(
  ([head, severity, measure]) => `CREATE ALERT sampleDB.${head}
    WITH (severity = '${severity}', message = '${measure} has reached {{ .peak }}%')
    AS SELECT region, round(max(measure_value::double)) AS peak FROM sampleDB.DevOps
    WHERE measure_name = '${measure}' AND time > ago(1h) GROUP BY 1 ORDER BY 2 DESC LIMIT 2`,
);

const server = spawn(process.execPath, [
  program,
  'serve',
  '--in-memory',
  '--auth',
  'none',
  '--port',
  '0',
]);
const url = await new Promise((resolve) => {
  let banner = '';
  server.stdout.on('data', (text) => {
    banner += text;
    const found = /API\s+(http\S+)[\s\S]*Then/.exec(banner);
    if (found) resolve(found[1]);
  });
});
try {
  run([program, 'demo', '--endpoint', url, '--hours', '3']);
  for (const statement of ALERTS) run([program, 'query', '--endpoint', url, statement]);
  const browser = await chromium.launch({
    executablePath: '/usr/bin/chromium-headless-shell',
    args: ['--no-sandbox'],
  });
  for (const colorScheme of ['light', 'dark']) await takeAll(browser, colorScheme);
  await browser.close();
} finally {
  server.kill();
}

async function takeAll(browser, colorScheme) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, colorScheme });
  const take = async (name) =>
    page.screenshot({ path: join(images, `console-${name}-${colorScheme}.png`), caret: 'initial' });
  await page.goto(`${url}/console`);
  await page.getByRole('button', { name: 'DevOps', exact: true }).click();
  await page.getByLabel('Measure').selectOption('cpu_utilization');
  await page.getByLabel('For each').selectOption('region');
  await page.locator('.legend-names').getByText('eu-west-1').waitFor();
  await page.getByRole('status').getByText('rows in').waitFor();
  const chart = await page.locator('.chart .u-over').boundingBox();
  await page.mouse.move(chart.x + chart.width / 2, chart.y + 40);
  await take('query');
  await page.getByRole('button', { name: 'Explain' }).click();
  await page.locator('.plan').waitFor();
  await take('plan');
  for (const name of ['Alerts', 'Now', 'Tables', 'Tiles']) {
    if (name === 'Tiles') await page.getByRole('link', { name: 'DevOps', exact: true }).click();
    await page.getByRole('link', { name, exact: true }).click();
    // The small charts of the page need some readings.
    await page.waitForTimeout(name === 'Now' ? 12_000 : 1000);
    await take(name.toLowerCase());
  }
  await page.close();
}

function run(args) {
  const { status } = spawnSync(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) throw new Error(`${args.join(' ')} has failed`);
}
