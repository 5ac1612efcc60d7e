/**
 * `npm run bench -- console [--rows 1000000] [--json FILE]`
 *
 * Measures the console in a browser: the time to first paint, the bytes downloaded, and the
 * rendering of a result with many rows, a result with 500 columns and a chart with 500 lines. It
 * needs Debian's Chromium, and installs it when run as root. The browser is headless, so the GPU
 * does not affect the results.
 */
import type { Page } from 'playwright-core';
import { startBrowser, writeSql } from '../test/support/browser.ts';
import { startTessera } from '../test/support/tessera.ts';
import { numberFlag } from './lib/flags.ts';
import { writeResults } from './lib/json-file.ts';
import { describeMachine, median } from './lib/machine.ts';

const ROWS = numberFlag('rows', 1_000_000);
const VISITS = 7;
const SCROLLED_MS = 3000;
const MANY = 500;

const TENS = 'UNNEST(sequence(1, 10000))';
const LONG = `SELECT a, b, a * b AS product, 'host-' || CAST(a AS varchar) AS host
  FROM ${TENS} AS x (a) CROSS JOIN UNNEST(sequence(1, ${Math.ceil(ROWS / 10_000)})) AS y (b)`;
const COLUMNS = Array.from({ length: MANY }, (_, at) => `a + ${at} AS column_${at}`);
const WIDE = `SELECT ${COLUMNS.join(', ')} FROM UNNEST(sequence(1, 1000)) AS x (a)`;
/** One value per minute for an hour, for each line of the chart. */
const LINES = `SELECT from_unixtime(1767225600 + 60 * a) AS time, 'host ' || CAST(b AS varchar) AS host,
  a * b AS load
  FROM UNNEST(sequence(1, 60)) AS x (a) CROSS JOIN UNNEST(sequence(1, ${MANY})) AS y (b)`;

console.log(`machine   ${describeMachine()}`);
const server = await startTessera({ args: ['--in-memory', '--auth', 'none'] });
const browser = await startBrowser();
try {
  const visits = [];
  for (let visit = 0; visit < VISITS; visit++) visits.push(await firstPaint());
  const paintMs = median(visits.map((visit) => visit.paintMs));
  const [{ kilobytes } = { kilobytes: 0 }] = visits;
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  await page.goto(`${server.url}/console`);
  await page.getByRole('button', { name: 'Or write SQL' }).click();
  const linesMs = await show(page, LINES, '.chart canvas');
  const columnsMs = await show(page, WIDE, '.grid-row');
  const sideways = await scroll(page, 'Left');
  const cells = await page.getByRole('gridcell').count();
  const fetchedMs = await show(page, LONG, '.grid-row');
  const down = await scroll(page, 'Top');
  console.log(`paint     ${paintMs.toFixed(0)} ms to first paint, ${kilobytes} kB`);
  console.log(`lines     ${MANY} in ${linesMs.toFixed(0)} ms, from key press to the chart`);
  console.log(
    `columns   ${MANY} in ${columnsMs.toFixed(0)} ms, ${cells} cells; ${textOf(sideways)}`,
  );
  console.log(`rows      ${ROWS} in ${(fetchedMs / 1000).toFixed(1)} s; ${textOf(down)}`);
  writeResults({
    console: {
      paintMs,
      kilobytes,
      linesMs,
      columnsMs,
      cells,
      sideways,
      rows: ROWS,
      fetchedMs,
      down,
    },
  });
} finally {
  await browser.close();
  await server.dispose();
}

/** Measures the first paint with an empty browser cache, against a server without data. */
async function firstPaint() {
  const page = await browser.newPage();
  await page.goto(`${server.url}/console`);
  await page.getByRole('button', { name: 'Load sample data' }).waitFor();
  const paint = `performance.getEntriesByName('first-contentful-paint')[0].startTime`;
  const sizes = `performance.getEntriesByType('resource').map((one) => one.encodedBodySize)`;
  const paintMs = await page.evaluate<number>(paint);
  const bytes = (await page.evaluate<number[]>(sizes)).reduce((sum, size) => sum + size, 0);
  await page.close();
  return { paintMs, kilobytes: Math.round(bytes / 1000) };
}

/** Runs a query and returns the milliseconds until all rows are fetched and `selector` is visible. */
async function show(page: Page, sql: string, selector: string): Promise<number> {
  await writeSql(page, sql);
  const startMs = performance.now();
  await page.keyboard.press('Control+Enter');
  await page.getByRole('status').getByText('rows in').waitFor({ timeout: 300_000 });
  await page.locator(selector).first().waitFor();
  return performance.now() - startMs;
}

interface Scrolling {
  readonly frames: number;
  readonly longestMs: number;
}

function textOf({ frames, longestMs }: Scrolling): string {
  return `scrolling ${frames.toFixed(0)} frames/s, the longest took ${longestMs.toFixed(0)} ms`;
}

/** Scrolls by one page per frame, like a user who drags the scroll bar. */
async function scroll(page: Page, side: 'Top' | 'Left'): Promise<Scrolling> {
  const times = await page.evaluate<readonly number[]>(`new Promise((resolve) => {
    const grid = document.querySelector('.grid');
    const times = [performance.now()];
    const step = () => {
      times.push(performance.now());
      if (times.at(-1) - times[0] > ${SCROLLED_MS}) return resolve(times);
      grid.scroll${side} += 700;
      requestAnimationFrame(step);
    };
    requestAnimationFrame(step);
  })`);
  const gaps = times.slice(1).map((time, at) => time - (times[at] ?? 0));
  const seconds = ((times.at(-1) ?? 0) - (times[0] ?? 0)) / 1000;
  return { frames: gaps.length / seconds, longestMs: Math.max(...gaps) };
}
