/** Tests creating alerts from a chart, their preview, and the Alerts page, with a real webhook. */
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  IAMClient,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { scaled } from '../harness/scale.ts';
import {
  type ConsolePage,
  openConsole,
  startBrowser,
  writeSql,
} from '../support/clients/browser.ts';
import { type ClockedServer, clockedServerOf } from '../support/servers/clocked-server.ts';
import {
  type NotificationReceiver,
  startNotificationReceiver,
} from '../support/servers/notification-receiver.ts';
import { startTessera } from '../support/servers/tessera.ts';

const MINUTE_MS = 60_000;
/** The markup in this name must be shown as text. */
const CELLAR = '<b>Kältekammer</b>';

let receiver: NotificationReceiver;
let clocked: ClockedServer;
let browser: Browser;
let page: ConsolePage;
let startMs: number;

const sql = (statement: string) => clocked.rows(statement);
const button = (name: string) => page.getByRole('button', { name, exact: true });
const field = (name: string) => page.getByRole('dialog').locator(`[name=${name}]`);
const region = (name: string) => page.getByRole('region', { name, exact: true });
const timeText = (minute: number) =>
  new Date(startMs + minute * MINUTE_MS).toISOString().slice(0, 19).replace('T', ' ');

beforeAll(async () => {
  receiver = await startNotificationReceiver();
  startMs = Math.floor(Date.now() / MINUTE_MS) * MINUTE_MS;
  const args = [
    ['--in-memory', '--clock', 'manual', '--clock-start', `${startMs}`],
    ['--alert-destinations', `ops=${receiver.url}/hook`],
  ].flat();
  clocked = clockedServerOf(await startTessera({ args }), 'plant');
  browser = await startBrowser();
  await sql('CREATE DATABASE plant');
  await sql('CREATE TABLE plant.readings ("Gerät" varchar, time timestamp, "Wärme" double)');
  await sql('CREATE TABLE plant.devices ("Gerät" varchar PRIMARY KEY, highest double)');
  await sql(
    `INSERT INTO plant.devices ("Gerät", highest) VALUES ('Kühltruhe', -18), ('冷蔵庫', 8)`,
  );
  // In the past hour, the fridge was warm for ten minutes and for one, and the freezer for five.
  // The cellar sent nothing for a quarter of an hour.
  for (let minute = -70; minute <= 0; minute++) {
    const during = (first: number, last: number) => minute >= first && minute <= last;
    await report(minute, {
      冷蔵庫: during(-40, -31) || minute === -10 ? 7 : 4,
      Kühltruhe: during(-20, -16) ? -12 : -20,
      ...(!during(-50, -36) && { [CELLAR]: 2 }),
    });
  }
});
afterAll(async () => {
  await browser?.close();
  await clocked?.server.dispose();
  await receiver?.stop();
});
beforeEach(async () => {
  page = await openConsole(browser, clocked.server, { isIntercepted: true });
  await page.locator('.cm-content').waitFor();
});
afterEach(async () => {
  await page.context().close();
  expect(page.complaints).toEqual([]);
});

async function report(minute: number, readings: Record<string, number>): Promise<void> {
  const rows = Object.entries(readings).map(
    ([device, value]) => `('${device}', TIMESTAMP '${timeText(minute)}', ${value})`,
  );
  await sql(`INSERT INTO plant.readings ("Gerät", time, "Wärme") VALUES ${rows}`);
}

/** Lets minutes pass in which these devices report, and returns what the webhook has received. */
async function minutes(count: number, readings: Record<string, number>): Promise<string[]> {
  for (let passed = 0; passed < count; passed++) {
    await report(((await clocked.now()) - startMs) / MINUTE_MS + 1, readings);
    await clocked.advance('1m');
  }
  const bodies = receiver.received.splice(0).map(({ body }) => JSON.parse(body));
  return bodies.map(({ alert, state, message }) => `${alert} ${state}: ${message}`).sort();
}

/** Returns the cells of a list on the Alerts page. */
async function cells(list: string): Promise<string[][]> {
  const rows = await region(list).locator('tbody tr').all();
  const texts = await Promise.all(rows.map((row) => row.locator('th, td').allTextContents()));
  return texts.map((row) => row.map((text) => text.trim()));
}

/** Opens the Alerts page anew, so that the test does not wait for its next poll. */
async function openAlerts(): Promise<void> {
  await page.getByRole('link', { name: 'Query', exact: true }).click();
  await page.locator('.cm-content').waitFor();
  await page.getByRole('link', { name: 'Alerts' }).click();
  await page.getByRole('heading', { name: 'Alerts' }).waitFor();
  await page.getByText('Reading …').first().waitFor({ state: 'detached' });
}

/** Returns the line of each alert in the preview. */
async function preview(outcome: string | RegExp): Promise<string[]> {
  await button('Preview').click();
  await region('Preview').locator('[role=status], [role=alert]').waitFor();
  expect(await region('Preview').textContent()).toMatch(outcome);
  return await region('Preview').getByRole('listitem').allTextContents();
}

async function create(name: string): Promise<void> {
  await field('name').fill(name);
  await button('Create').click();
  await page.getByText(`${name} was created. Notifications go to ops.`).waitFor();
}

async function chart(query: string): Promise<void> {
  await writeSql(page, query);
  await page.keyboard.press('Control+Enter');
  await button('Alert').click();
}

test('three sensor alerts are previewed, created, delivered and resolved', async () => {
  await page.getByRole('link', { name: 'Alerts' }).click();
  await page.getByText('There are no alerts yet.').waitFor();
  await page.getByRole('link', { name: 'query page' }).click();
  await button('readings').click();
  await page.getByLabel('For each').selectOption('Gerät');
  await page.locator('.legend-names').getByText('冷蔵庫').waitFor();
  const again = async () => {
    await page.getByRole('link', { name: 'Query', exact: true }).click();
    await button('Alert').click();
    await field('for').fill('2m');
  };
  const span = (from: number, to: number) => {
    const [first, last] = [timeText(from), timeText(to)];
    const end = first.slice(0, 10) === last.slice(0, 10) ? last.slice(11) : last;
    return `firing ${first} – ${end}`;
  };

  await again();
  await field('limit').fill('5');
  await field('severity').fill('kritisch');
  expect(await preview('would have fired once')).toEqual([`Gerät 冷蔵庫 ${span(-38, -30)}`]);
  await create('zu_wärm');

  await again();
  await field('sql').fill(
    `SELECT "Gerät", max_by("Wärme", time) AS "Wärme", highest
     FROM plant.readings JOIN plant.devices USING ("Gerät") WHERE time > ago(10m)
     GROUP BY "Gerät", highest HAVING max_by("Wärme", time) > highest`,
  );
  await field('message').fill('{{ .Gerät }} hat {{ .Wärme }} °C statt {{ .highest }}');
  expect(await preview('would have fired once')).toEqual([`Gerät Kühltruhe ${span(-18, -15)}`]);
  await create('Grenzwert überschritten');

  await again();
  await page.getByLabel('Alert when').selectOption('no data arrives');
  await page.getByLabel('Silent for').fill('3m');
  await field('for').fill('');
  await field('every').fill('2m');
  await preview('would have fired once');
  await field('every').fill('1m');
  await field('for').fill('4m');
  expect(await preview('would have fired once')).toEqual([`Gerät ${CELLAR} ${span(-43, -35)}`]);
  await field('for').fill('');
  await create('沈黙');
  await region('Active').getByText('Nothing is firing or pending.').waitFor();
  await clocked.advance('0s');

  const trouble = { 冷蔵庫: 6.5, Kühltruhe: -12 };
  expect(await minutes(2, trouble)).toEqual([]);
  await openAlerts();
  await region('Active').getByText('0 firing, 2 pending').waitFor();
  const messages = [
    ['Grenzwert überschritten', 'Kühltruhe hat -12 °C statt -18'],
    ['zu_wärm', '冷蔵庫: Wärme is 6.5, above 5'],
    ['沈黙', `${CELLAR} has sent nothing for 3m`],
  ] as const;
  const sent = (state: string) => messages.map(([name, text]) => `${name} ${state}: ${text}`);
  expect(await minutes(2, trouble)).toEqual(sent('firing'));
  // This page stays open, so it has to notice the change by itself.
  await region('Active').getByText('3 firing, 0 pending').waitFor();
  expect(await cells('Active')).toEqual([
    ['firing', 'plant.沈黙', messages[2][1], `Gerät ${CELLAR}`, 'warning', timeText(4)],
    [
      'firing',
      `plant.${messages[0][0]}`,
      messages[0][1],
      'Gerät Kühltruhe',
      'warning',
      timeText(3),
    ],
    ['firing', 'plant.zu_wärm', messages[1][1], 'Gerät 冷蔵庫', 'kritisch', timeText(3)],
  ]);

  const resolutions = async () => {
    await openAlerts();
    await region('Active').getByText('Nothing is firing or pending.').waitFor();
    return (await cells('History')).filter((row) => row[1] === 'resolved').map((row) => row.at(-1));
  };
  const normal = { 冷蔵庫: 4, Kühltruhe: -20, [CELLAR]: 2 };
  receiver.webhook = 503;
  await minutes(1, normal);
  expect(await resolutions()).toEqual(Array(3).fill('not delivered to ops'));
  // The receiver has also recorded the attempts that it has refused meanwhile.
  receiver.received.length = 0;
  receiver.webhook = 204;
  // The pause before the server tries again is measured in real time.
  await expect.poll(() => receiver.received.length, { timeout: 30_000 }).toBe(3);
  expect(await minutes(1, normal)).toEqual(sent('resolved'));
  expect(await resolutions()).toEqual(Array(3).fill('delivered to ops'));
}, 120_000);

test('the preview tells alerts apart as the server does, and says where it falls short', async () => {
  await sql('CREATE VIEW plant.recent AS SELECT * FROM plant.readings WHERE time > ago(1h)');
  await sql(
    'CREATE TABLE plant.meters (id bigint, at timestamp, kwh double, PRIMARY KEY (id, at))',
  );
  await sql(`INSERT INTO plant.meters (id, at, kwh) VALUES (1, ago(30m), 5), (2, ago(20m), 7)`);
  await sql('CREATE TABLE plant.metrics (job varchar, time timestamp, up double)');
  await sql(`INSERT INTO plant.metrics (job, time, up) VALUES ('db', ago(30m), 0)`);
  await chart('SELECT * FROM plant.readings WHERE $__timeFilter');
  await field('for').fill('');
  await field('every').fill('5m');
  const own = async (query: string, outcome: string | RegExp) => {
    await field('sql').fill(query);
    return await preview(outcome);
  };
  expect(await own('SELECT id, max(kwh) AS kwh FROM plant.meters GROUP BY 1', '2 times')).toEqual([
    expect.stringMatching(/^id 1 firing .* until the end$/),
    expect.stringMatching(/^id 2 firing .* until the end$/),
  ]);
  expect(await own(`SELECT * FROM promql(plant.metrics, '{job="db"} == 0')`, 'fired once')).toEqual(
    [expect.stringMatching(/job db firing .* – /)],
  );
  await own('SELECT "Gerät" FROM plant.readings', 'Several rows have the same labels');
  await own('SELECT "Gerät" FROM plant.recent', 'No preview is possible. plant.recent is a view');
  await own('SELECT missing FROM plant.readings', /No preview is possible.*missing/);
  await field('every').fill('1s');
  await own(
    "SELECT 1 AS one WHERE current_date < DATE '2000-01-01' AND current_time IS NOT NULL",
    /would not have fired.*evaluates every \d+s instead of every 1s/,
  );
  // Requests get no response from here on, so that the preview is still running when it is stopped.
  await page.route('**', () => {});
  await button('Preview').click();
  await button('Stop').click();
  await region('Preview').getByText('Shows when the alert would have fired').waitFor();
}, 60_000);

test('a room is below a limit if any of its sensors is, in a table of single measures', async () => {
  await clocked.createTable('rooms');
  const reading = (sensor: string, minute: number, value: number) => ({
    Dimensions: [
      { Name: 'room', Value: 'Süd' },
      { Name: 'sensor', Value: sensor },
    ],
    MeasureName: 'Temp °C',
    MeasureValue: `${value}`,
    Time: `${startMs + minute * MINUTE_MS}`,
  });
  await clocked.write('rooms', [reading('a', -30, 1.5), reading('b', -29, 20.5)]);
  await chart('SELECT time, room, measure_value::double FROM plant.rooms WHERE $__timeFilter');
  await page.getByLabel('Alert when').selectOption('a value is below a limit');
  await field('limit').fill('4');
  await field('every').fill('5m');
  expect(await preview('fired once')).toEqual([
    expect.stringMatching(/^room Süd .* until the end$/),
  ]);
  await create('Frost');
  await clocked.advance('5m');
  await openAlerts();
  await region('Active').getByText('Süd: Temp °C is 1.5, below 4').waitFor();
}, 60_000);

test('a failing rule stands out, and can be paused, resumed, edited and dropped', async () => {
  await sql(`CREATE ALERT plant."größe" EVERY 1m AS
    SELECT CAST("Gerät" AS bigint) AS size FROM plant.readings`);
  await clocked.advance('0s');
  await openAlerts();
  await region('Failing rules').getByText('The rule fails').waitFor();
  await page.getByLabel('Find a rule or label').fill('GRÖ');
  await expect.poll(async () => (await cells('History')).map((row) => row[1])).toEqual(['failing']);
  const rule = region('Rules').getByRole('row').filter({ hasText: 'größe' });
  const perform = async (name: string) => {
    await rule.getByRole('button', { name }).click();
    await page.getByRole('dialog').getByRole('button', { name }).click();
  };
  await perform('Pause');
  await rule.getByText('paused').waitFor();
  await perform('Resume');
  await rule.getByRole('button', { name: 'Pause' }).waitFor();

  await rule.getByRole('button', { name: 'Edit' }).click();
  const editor = page.locator('.cm-content');
  await editor.getByText('CREATE OR REPLACE ALERT').waitFor();
  // The last statement has the only mistake, which shows that the editor has checked the others.
  const others = `; ALTER ALERT plant.x PAUSE; DROP ALERT plant.x; SHOW ALERTS;
    CREATE ALERT plant.x EVERY 1m AS SELECT * FROM promql(plant.readings, 'up');
    SHOW ACTIVE ALERTS FROM plant; CREATE ALERT plant.x EVERY 1m AS SELECT oops FROM plant.readings`;
  await editor.press('Control+End');
  await page.keyboard.insertText(others);
  await expect.poll(() => page.locator('.cm-lintRange').allTextContents()).toEqual(['oops']);

  await openAlerts();
  await perform('Drop');
  await rule.waitFor({ state: 'detached' });
  expect((await sql('SHOW ALERTS')).map(([, name]) => name)).not.toContain('größe');
}, 60_000);

test('a user sees only the alerts that they may read, and is told what they may not do', async () => {
  await sql('CREATE ALERT plant.always EVERY 1m AS SELECT 1 AS one');
  await clocked.advance('0s');
  const { url, accessKeyId, secretAccessKey } = clocked.server;
  const credentials = { accessKeyId, secretAccessKey };
  const iam = new IAMClient({ endpoint: url, region: 'us-east-1', credentials });
  const UserName = 'visitor';
  await iam.send(new CreateUserCommand({ UserName }));
  const { AccessKey: key } = await iam.send(new CreateAccessKeyCommand({ UserName }));
  const allow = (Action: string) => {
    const Statement = [{ Effect: 'Allow', Action, Resource: '*' }];
    const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
    const PolicyName = Action.replace(':', '-');
    return iam.send(new PutUserPolicyCommand({ UserName, PolicyName, PolicyDocument }));
  };
  await button('Sign out').click();
  await page.getByLabel('Access key id').fill(key!.AccessKeyId!);
  await page.getByLabel('Secret access key').fill(key!.SecretAccessKey!);
  await button('Sign in').click();
  await openAlerts();
  await page.getByText(/could not be read.*not authorized/).waitFor();

  await allow('timestream:SelectValues');
  await openAlerts();
  await page.getByText('only if you may read').waitFor();

  await allow('timestream:Select');
  await openAlerts();
  await region('Active').getByText('plant.always').waitFor();
  await button('Drop').first().click();
  await page.getByRole('dialog').getByRole('button', { name: 'Drop' }).click();
  await page.getByRole('dialog').getByText('not authorized').waitFor();
}, 60_000);

const RULES = 20 * scaled(50, 7);

test(`of ${RULES} rules, the page lists some and finds the others`, async () => {
  await sql('CREATE DATABASE many');
  const rule = (at: number) => sql(`CREATE ALERT many.rule_${at} EVERY 1d AS SELECT 1 AS one`);
  for (let at = 0; at < RULES; at += 20)
    await Promise.all(Array.from({ length: 20 }, (_, offset) => rule(at + offset)));
  await clocked.advance('0s');
  await openAlerts();
  await page.getByLabel('Find a rule or label').fill('many.');
  await region('Active')
    .getByText(`${RULES.toLocaleString('en')} firing`)
    .waitFor();
  await region('Rules')
    .getByText(`and ${RULES - 100} more`)
    .waitFor();
  await page.getByLabel('Find a rule or label').fill(`rule_${RULES - 1}`);
  for (const list of ['Active', 'Rules', 'History'])
    await expect
      .poll(() => region(list).locator('tbody th').allTextContents())
      .toEqual([`many.rule_${RULES - 1}`]);
}, 120_000);
