/** Tests how the console displays results and errors, in a real browser. */
import { readFile } from 'node:fs/promises';
import readWorkbook from 'read-excel-file/universal';
import { expect, test } from 'vitest';
import { type ConsolePage, writeSql } from '../support/clients/browser.ts';
import { serveConsole } from './serve-console.ts';

const PUMPS = ['north', 'south', 'west'];
const ALL = 'SELECT * FROM plant.pumps ORDER BY time, pump';

const nowMs = Date.now();
const { open, server } = serveConsole(
  Array.from({ length: 60 }, (_, at) => ({
    Time: String(nowMs - Math.floor(at / 3) * 5000),
    Dimensions: [
      { Name: 'site', Value: 'the only one' },
      { Name: 'pump', Value: PUMPS[at % 3] ?? '' },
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

test('an error is shown at the failed statement, and a button jumps to it', async () => {
  const page = await open();
  await run(page, 'SELECT 1;\nSELECT *\nFROM plant.pumps WHERE $__timeFilter AND pupm = 1');
  const failure = page.getByRole('alert');
  await failure.getByText('^ did you mean pump?').waitFor();
  await failure.getByRole('button', { name: 'Go to line 3' }).click();
  await page.keyboard.insertText('site = pump OR ');
  await page.locator('.cm-content').getByText('AND site = pump OR pupm').waitFor();
});

test('a warning is shown with the result', async () => {
  const page = await open();
  await run(page, 'CREATE TABLE plant.guessed (time timestamp, v double, host varchar)');
  await run(page, "INSERT INTO plant.guessed VALUES ('a', now(), 2.5)");
  const warning = await page.getByRole('alert').textContent();
  expect(warning).toContain('were taken for (host, time, v)');
});

test('Enter after a complete word inserts a newline, and a result closes the completions', async () => {
  const page = await open();
  await writeSql(page, 'SELECT time FROM plant.pumps ORDER BY ');
  await page.keyboard.type('time');
  await page.locator('.cm-tooltip-autocomplete').waitFor();
  // The completion list ignores keys for a short time after it opens.
  await page.waitForTimeout(200);
  await page.keyboard.press('Enter');
  await page.keyboard.type('DESC, time');
  expect(await page.locator('.cm-line').count()).toBe(2);
  await page.locator('.cm-tooltip-autocomplete').waitFor();
  await page.keyboard.press('Control+Enter');
  await page.getByRole('status').getByText('60 rows in').waitFor();
  expect(await page.locator('.cm-tooltip-autocomplete').count()).toBe(0);
});

test('a chart labels lines by the values that differ, and shows the selected ones', async () => {
  const page = await open({ colorScheme: 'light' });
  await run(page, ALL);
  const names = page.locator('.chart figcaption .line-name');
  expect((await names.allTextContents()).toSorted()).toEqual(PUMPS);
  const drawing = () => page.evaluate("document.querySelector('.chart canvas')?.toDataURL()");
  // The canvas is created after the legend, and is redrawn once its size is known.
  let all: unknown;
  const isStable = async () => {
    const before = all;
    await page.evaluate(
      'new Promise((r) => requestAnimationFrame(() => requestAnimationFrame(r)))',
    );
    all = await drawing();
    return all !== undefined && all === before;
  };
  await expect.poll(isStable).toBe(true);
  await names.filter({ hasText: 'west' }).click();
  await expect.poll(drawing).not.toBe(all);
  await names.filter({ hasText: 'west' }).click();
  await expect.poll(drawing).toBe(all);
  await page.emulateMedia({ colorScheme: 'dark' });
  await expect.poll(drawing).not.toBe(all);
});

test('the keyboard reaches every column of a wide result, and a row can be viewed in full', async () => {
  const page = await open({ viewport: { width: 900, height: 600 } });
  const wide = Array.from({ length: 30 }, (_, at) => `${at} AS column_${at}`).join(', ');
  await run(page, `SELECT ${wide}, rpad('long', 400, '.') || 'end' AS tail`);
  await page.locator('.grid').focus();
  for (let at = 0; at < 29; at++) await page.keyboard.press('ArrowRight');
  // Playwright would scroll by itself to what can be scrolled to.
  const { x = 0, y = 0 } = (await page.locator('.grid .active').boundingBox()) ?? {};
  const seen = `document.elementFromPoint(${x + 20}, ${y + 8})?.textContent`;
  expect(await page.evaluate(seen)).toBe('29');
  await page.keyboard.press('Enter');
  const dialog = page.getByRole('dialog', { name: 'Row 1 of 1' });
  await dialog.getByText('..end').waitFor();
  await page.keyboard.press('Escape');
  await dialog.waitFor({ state: 'hidden' });
});

test('shows the row count while rows arrive, and the time to the first rows', async () => {
  const page = await open();
  const many = 'UNNEST(sequence(1, 10000))';
  await writeSql(page, `SELECT a * b AS product FROM ${many} AS x (a), ${many} AS y (b)`);
  await page.keyboard.press('Control+Enter');
  await page
    .getByRole('status')
    .getByText(/^[1-9][\d,]* rows so far/)
    .waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('status').getByText('stopped after').waitFor();
  await writeSql(
    page,
    `SELECT count(sqrt(a * b + c)) FROM ${many} AS x (a), ${many} AS y (b), ${many} AS z (c)`,
  );
  await page.keyboard.press('Control+Enter');
  await page.getByRole('status').getByText('running for').waitFor();
  await page.keyboard.press('Escape');
});

test('only the visible columns out of 500 are rendered', async () => {
  const page = await open();
  const wide = Array.from({ length: 500 }, (_, at) => `a + ${at} AS column_${at}`).join(', ');
  await run(page, `SELECT ${wide} FROM UNNEST(sequence(1, 100)) AS t (a)`);
  const cells = page.getByRole('gridcell');
  expect(await cells.count()).toBeLessThan(800);
  await page.locator('.grid').evaluate((grid) => grid.scrollTo({ left: grid.scrollWidth }));
  await cells.getByText('500', { exact: true }).first().waitFor();
  expect(await cells.count()).toBeLessThan(800);
});

test('times and numbers are shown without insignificant digits, and copied in full', async () => {
  const page = await open();
  await run(page, "SELECT TIMESTAMP '2026-01-31 20:30:00' AS t, 0.1e0 + 0.2e0 AS n");
  await page.getByRole('gridcell').getByText('2026-01-31 20:30:00', { exact: true }).waitFor();
  await page.getByRole('gridcell').getByText('0.3', { exact: true }).click();
  await pasteInto(page, async () => await page.keyboard.press('Control+C'));
  await expect.poll(() => textOf(page)).toBe('0.30000000000000004');
});

test('downloads and copies keep strings from becoming formulas in a spreadsheet', async () => {
  const page = await open();
  await run(page, `SELECT '=1+1' AS "@s", -2.5e0 AS n`);
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const download = async (name: string) => {
    const [file] = await Promise.all([page.waitForEvent('download'), button(name).click()]);
    return await readFile(await file.path());
  };
  expect(String(await download('CSV'))).toBe("'@s,n\n'=1+1,-2.5\n");
  await button('More formats').click();
  expect(String(await download('Exact CSV'))).toBe('@s,n\n=1+1,-2.5\n');
  expect(String(await download('Parquet'))).toMatch(/^PAR1.*@s.*PAR1$/s);
  await button('More formats').click();
  expect(String(await download('Arrow'))).toContain('=1+1');
  const [sheet] = await readWorkbook(Uint8Array.from(await download('Excel')).buffer);
  expect(sheet?.data).toEqual([
    ['@s', 'n'],
    ['=1+1', -2.5],
  ]);

  await page.getByRole('gridcell', { name: '=1+1' }).click();
  await pasteInto(page, async () => await page.keyboard.press('Control+C'));
  await expect.poll(() => textOf(page)).toBe("'=1+1");
  await page.getByRole('searchbox').clear();
  await button('More formats').click();
  await pasteInto(page, async () => await button('Copy as TSV').click());
  await expect.poll(() => textOf(page)).toMatch(/^'@s\tn\s'=1\+1\t-2\.5\s?$/);

  await page.keyboard.press('Escape');
  await run(page, 'SELECT sequence(1, 10000) AS numbers');
  await page.getByRole('columnheader', { name: 'numbers' }).waitFor();
  await button('Excel').click();
  await page.getByRole('alert').getByText('more than 32,767 characters').waitFor();
});

test('rows below the chart are reachable in a short window', async () => {
  const page = await open({ viewport: { width: 1280, height: 560 } });
  await run(page, ALL);
  const chart = await page.locator('.chart').boundingBox();
  await page.mouse.move((chart?.x ?? 0) + 100, (chart?.y ?? 0) + 20);
  await page.mouse.wheel(0, 1000);
  const lowest = async () => {
    const { y = 0, height = 0 } = (await page.locator('.grid').boundingBox()) ?? {};
    return y + height;
  };
  // Scroll positions are rounded to whole pixels.
  await expect.poll(lowest).toBeLessThan(561);
  expect((await page.locator('.grid').boundingBox())?.height).toBeGreaterThan(100);
});

test("times can be shown in the browser's time zone, and are copied in UTC", async () => {
  const page = await open({ timezoneId: 'Asia/Tokyo' });
  await run(page, "SELECT TIMESTAMP '2026-01-31 20:30:00.000000001' AS t");
  await page.getByRole('button', { name: /^last hour/ }).click();
  await page.getByLabel('Time zone').selectOption('local');
  await page.keyboard.press('Escape');
  await page.getByRole('gridcell', { name: '2026-02-01 05:30:00.000000001' }).click();
  await pasteInto(page, async () => await page.keyboard.press('Control+C'));
  await expect.poll(() => textOf(page)).toBe('2026-01-31 20:30:00.000000001');
});

test('a link shows the same result, and can be copied on pages served without TLS', async () => {
  const page = await open();
  await run(page, 'SELECT count(*) AS n, $__timeTo AS until FROM plant.pumps');
  await page.getByRole('button', { name: 'Table', exact: true }).click();
  const cells = await page.getByRole('gridcell').allTextContents();
  // Browsers hide it on pages that did not come over HTTPS or from this machine.
  await page.evaluate("Object.defineProperty(navigator, 'clipboard', { value: undefined })");
  await pasteInto(page, async () => {
    await page.getByRole('button', { name: 'Copy link' }).click();
    await page.getByRole('button', { name: 'Copied' }).waitFor();
  });
  const link = await textOf(page);
  const other = await page.context().newPage();
  await other.goto(link);
  await other.getByRole('gridcell').first().waitFor();
  expect(await other.getByRole('gridcell').allTextContents()).toEqual(cells);
  await other.getByRole('button', { name: 'Table', exact: true, pressed: true }).waitFor();
});

test('a link never runs a statement that writes', async () => {
  const page = await open();
  const text = "SELECT 1; UNLOAD (SELECT 1) TO 's3://bucket/folder'";
  await page.goto(`${page.url()}#query=${encodeURIComponent(JSON.stringify({ text }))}`);
  await page.locator('.cm-content').getByText('UNLOAD').waitFor();
  await page.getByText('runs the statement at the cursor. ').waitFor();
  expect(await page.getByRole('status').count()).toBe(0);
});

test('an empty result shows the time range that it was limited to', async () => {
  const page = await open();
  await run(page, 'SELECT * FROM plant.pumps WHERE $__timeFilter AND time > now() + 1h');
  await page.getByText('no rows in the selected time range, last hour').waitFor();
});

/** Copies something, and pastes it into the field above the tables. */
async function pasteInto(page: ConsolePage, copy: () => Promise<void>): Promise<void> {
  await copy();
  await page.getByRole('searchbox').focus();
  await page.keyboard.press('Control+V');
}

async function textOf(page: ConsolePage): Promise<string> {
  return await page.getByRole('searchbox').inputValue();
}

test('a time with a zone is not converted again', async () => {
  const page = await open({ timezoneId: 'Asia/Tokyo' });
  await page.getByRole('button', { name: /^last hour/ }).click();
  await page.getByRole('combobox', { name: 'Time zone' }).selectOption('local');
  await page.keyboard.press('Escape');
  await run(
    page,
    "SELECT t, t AT TIME ZONE '+02:00' FROM (VALUES TIMESTAMP '2024-06-01 03:00') AS v (t)",
  );
  expect(await page.getByRole('gridcell').allTextContents()).toEqual([
    '2024-06-01 12:00:00',
    '2024-06-01 05:00:00',
  ]);
});

test('the value axes of all panels make room for the longest label', async () => {
  const page = await open();
  await run(page, 'SELECT time, 1.0 AS "a [V]", 9e5 + second(time) AS "b [kWh]" FROM plant.pumps');
  const lefts = () =>
    page.evaluate<number[]>("[...document.querySelectorAll('.u-over')].map((e) => e.offsetLeft)");
  await expect.poll(lefts).toSatisfy(([first, second]) => first > 80 && first === second);
});

test('a line that cannot be parsed is logged, and listed with its reason', async () => {
  const { url, accessKeyId, secretAccessKey, log } = server();
  const headers = { authorization: `Token ${accessKeyId}:${secretAccessKey}` };
  await fetch(`${url}/write?db=plant`, { method: 'POST', headers, body: 'pumps,pump=north' });
  await expect.poll(log).toContain('records were rejected');
  const page = await open();
  await page.getByRole('link', { name: 'Now' }).click();
  await page.getByRole('row', { name: /^plant 1 .*field/ }).waitFor();
});
