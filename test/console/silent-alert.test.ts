/** Tests the alert that the console generates for silent devices, over several weeks. */
import { expect, onTestFinished, test } from 'vitest';
import { openConsole, startBrowser, writeSql } from '../support/clients/browser.ts';
import { clockedServerOf } from '../support/servers/clocked-server.ts';
import { startNotificationReceiver } from '../support/servers/notification-receiver.ts';
import { startTessera } from '../support/servers/tessera.ts';

/** The server's clock is far behind that of the browser. */
const START_MS = Date.parse('2026-03-21T00:00:00Z');

test('the alert for a dead device keeps firing, and reads only last values', async () => {
  const receiver = await startNotificationReceiver();
  const args = [
    ['--in-memory', '--clock', 'manual', '--clock-start', `${START_MS}`],
    ['--alert-destinations', `ops=${receiver.url}/hook`],
  ].flat();
  const clocked = clockedServerOf(await startTessera({ args }), 'plant');
  const browser = await startBrowser();
  onTestFinished(async () => {
    await browser.close();
    await Promise.all([clocked.server.dispose(), receiver.stop()]);
  });
  const report = (device: string, hoursAgo: string) =>
    clocked.rows(`INSERT INTO plant.readings (device, time, celsius)
      SELECT '${device}', now() - hours * 1h, 20e0 FROM UNNEST(${hoursAgo}) AS t (hours)`);
  await clocked.rows('CREATE DATABASE plant');
  await clocked.rows(
    'CREATE TABLE plant.readings (device varchar, time timestamp, celsius double)',
  );
  await clocked.updateTable('readings', {
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  await report('alive', 'sequence(0, 480)');
  await report('dead', 'sequence(0, 480)');
  await report('retired', 'sequence(360, 480)');
  await clocked.advance('1h');

  const page = await openConsole(browser, clocked.server, { isIntercepted: true });
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const field = (name: string) => page.getByRole('dialog').locator(`[name=${name}]`);
  await page.locator('.cm-content').waitFor();
  await writeSql(page, 'SELECT time, device, celsius FROM plant.readings ORDER BY time');
  await page.keyboard.press('Control+Enter');
  await button('Alert').click();
  await page.getByLabel('Alert when').selectOption('no data arrives');
  await page.getByLabel('Silent for').fill('4d');
  await field('every').fill('1d');
  await field('for').fill('');
  // The preview begins 20 days ago, when the retired device was still sending.
  await button('Preview').click();
  const preview = page.getByRole('region', { name: 'Preview', exact: true });
  await preview.locator('[role=status], [role=alert]').waitFor();
  expect(await preview.textContent()).toMatch(/would have fired once.*retired/);
  const query = await field('sql').inputValue();
  expect(query).toContain("time > TIMESTAMP '2026-03-13 01:00:00'");
  await button('Create').click();
  await page.getByText('readings_silent was created.').waitFor();
  expect(page.complaints).toEqual([]);
  await page.context().close();

  for (let days = 0; days < 15; days += 3) {
    await clocked.advance('3d');
    await report('alive', 'sequence(0, 71)');
  }
  const sent = receiver.received.map(({ body }) => JSON.parse(body));
  expect(new Set(sent.map(({ state, message }) => `${state}: ${message}`))).toEqual(
    new Set(['firing: dead has sent nothing for 4d']),
  );
  expect(await clocked.rows(query)).toEqual([['dead', expect.stringContaining('2026-03-21')]]);
  // The cache is filled in the background.
  await expect
    .poll(async () => (await clocked.rows(`EXPLAIN ANALYZE ${query}`)).join('\n'))
    .toMatch(/ (\d+) of \d+ objects, \d+ pruned; \1 objects answered by the last-value cache/);
});
