/** Tests the tile map of a re-tiled table in a real browser. */
import { expect, test } from 'vitest';
import { clockedServerOf, createDatabase, point } from '../support/servers/clocked-server.ts';
import { FLEET_TILE_ROWS, hostOf, retile, writeFleet } from '../support/workloads/retiled-table.ts';
import { serveConsole } from './serve-console.ts';

const FLAGS = ['--in-memory', '--clock', 'manual', '--tile-rows', `${FLEET_TILE_ROWS}`];
const { server, open } = serveConsole([point('a', Date.now(), 1)], FLAGS);

test('the tile map divides a window by series key, and shows what a value prunes', async () => {
  const clocked = clockedServerOf(server());
  await createDatabase(server());
  await writeFleet(clocked, 'fleet');
  await retile(clocked, 'fleet');
  const plan = await clocked.explain(`SELECT * FROM labs.fleet WHERE host = '${hostOf(111)}'`);
  const [read, all] = /(\d+) of (\d+) objects/.exec(plan)!.slice(1).map(Number);

  const page = await open();
  for (const name of ['Tables', 'fleet', 'Tiles'])
    await page.getByRole('link', { name, exact: true }).click();
  const window = page.getByRole('button', { name: /^Window \d+/ });
  await window.click();
  expect(await page.locator('.object').count()).toBe(all);
  const topOf = async (title: RegExp) => (await window.getByTitle(title).first().boundingBox())!.y;
  expect(await topOf(/host host-000 to/)).toBeLessThan(await topOf(/to host-199/));

  await page.getByLabel('Prune by').selectOption('host');
  await page.getByLabel('Value').fill(hostOf(111));
  await page.getByText(`${read} of ${all} objects remain`).waitFor();
  expect(await page.locator('.object.remains').count()).toBe(read);
  const listed = page.getByRole('table', { name: 'Objects' }).getByRole('row');
  expect(await listed.count()).toBe(1 + (await window.locator('.remains').count()));

  await page.getByLabel('Value').fill("no host's name");
  await page.getByText(`0 of ${all} objects remain`).waitFor();
});

test('the menu has no Tiles, but a link to that page opens it and leads to the table', async () => {
  const page = await open();
  const menu = page.getByRole('navigation', { name: 'Pages' });
  expect(await menu.getByRole('link').allTextContents()).not.toContain('Tiles');
  await page.goto(`${server().url}/console#tiles`);
  await page.reload();
  await page.getByLabel('Table').selectOption('plant.pumps');
  await page.getByRole('button', { name: /^Tile \d+/ }).waitFor();
  expect(await menu.locator('[aria-current]').textContent()).toBe('Tables');
  await page.getByRole('link', { name: 'Details of plant.pumps' }).click();
  await page.getByRole('heading', { name: 'Tables / plant.pumps' }).waitFor();
});
