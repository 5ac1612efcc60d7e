/** Alerts on SQL, with the manual clock and a webhook on this machine. */

import { createHmac } from 'node:crypto';
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  DeleteUserPolicyCommand,
  IAMClient,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import { PrepareQueryCommand } from '@aws-sdk/client-timestream-query';
import { DeleteTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { type ClockedServer, clockedServerOf } from '../../support/servers/clocked-server.ts';
import { metric } from '../../support/servers/metric.ts';
import {
  type NotificationReceiver,
  startNotificationReceiver,
} from '../../support/servers/notification-receiver.ts';
import { clientsOf, runCommand, startTessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const KEY = Buffer.alloc(32, 9);
const TOO_WARM = `SELECT "Gerät", max(celsius) AS celsius FROM plant.readings
  WHERE time > ago(90s) AND celsius > -15 GROUP BY 1`;

let receiver: NotificationReceiver;
let chat: NotificationReceiver;
let clocked: ClockedServer;

async function start(more: readonly string[] = [], dataDir?: string): Promise<void> {
  const destinations = [
    `ops=${receiver.url}/hook`,
    `slack=slack:${chat.url}/hook`,
    `discord=discord:${chat.url}/hook`,
    `teams=teams:${chat.url}/hook`,
    'topic=arn:aws:sns:us-east-1:000000000000:alerts.fifo',
    `111122223333/theirs=${chat.url}/hook`,
  ];
  const args = [
    ['--clock', 'manual', '--alert-destinations', destinations.join(' ')],
    ['--sns-endpoint', chat.url, '--sns-access-key', 'MADEUP', '--sns-secret-key', 'made-up'],
    ['--notify-webhook-key', `whsec_${KEY.toString('base64')}`],
    more,
  ].flat();
  clocked = clockedServerOf(await startTessera({ args, ...(dataDir && { dataDir }) }), 'plant');
}

/** Kills the server, and starts it again with the same time on its clock. */
async function crash(more: readonly string[] = []): Promise<void> {
  const now = `${await clocked.now()}`;
  await clocked.server.kill();
  await start(['--clock-start', now, ...more], clocked.server.dataDir);
}

const sql = (statement: string) => clocked.rows(statement);
const read = (device: string, celsius: number) =>
  sql(
    `INSERT INTO plant.readings ("Gerät", time, celsius) VALUES ('${device}', now(), ${celsius})`,
  );

/** Creates an alert, and waits for its first evaluation. */
async function alert(head: string, query: string, properties = ''): Promise<void> {
  await sql(`CREATE OR REPLACE ALERT plant.${head} WITH (notify = 'ops'${properties}) AS ${query}`);
  await clocked.advance('0s');
}

/** Returns the bodies that the webhook has received since the last call. */
const bodies = () => receiver.received.splice(0).map(({ body }) => JSON.parse(body));
const changes = () => bodies().map(({ state, message }) => `${state}: ${message}`);
const active = async () =>
  (await sql('SHOW ACTIVE ALERTS FROM plant')).map(([name, state]) => `${name} ${state}`);

/** Lets minutes pass, at the end of each of which these devices report. Returns the changes of each. */
async function minutes(count: number, readings: Record<string, number>): Promise<string[][]> {
  const all: string[][] = [];
  for (let minute = 0; minute < count; minute++) {
    await clocked.advance('59s');
    for (const [device, celsius] of Object.entries(readings)) await read(device, celsius);
    await clocked.advance('1s');
    all.push(changes());
  }
  return all;
}

async function findings(): Promise<string> {
  return (await runCommand(['doctor', '--data', clocked.server.dataDir])).stdout;
}

beforeAll(async () => {
  [receiver, chat] = await Promise.all([startNotificationReceiver(), startNotificationReceiver()]);
  await start();
  await sql('CREATE DATABASE plant');
});
afterAll(async () => {
  await clocked?.server.dispose();
  await Promise.all([receiver?.stop(), chat?.stop()]);
});
beforeEach(async () => {
  await sql('CREATE TABLE plant.readings ("Gerät" varchar, time timestamp, celsius double)');
});
afterEach(async () => {
  receiver.webhook = 204;
  receiver.refuses = undefined;
  for (const [, name] of await sql('SHOW ALERTS')) await sql(`DROP ALERT plant."${name}"`);
  await clocked.advance('1h');
  for (const [table] of await sql('SHOW TABLES FROM plant')) await sql(`DROP TABLE plant.${table}`);
  await clocked.advance('0s');
  receiver.received.length = 0;
  chat.received.length = 0;
});

describe('the three alerts of a plant', () => {
  test('a fixed limit fires after FOR, and resolves when the row is gone', async () => {
    const message = `, severity = 'kritisch', message = '{{ .Gerät }} hat {{ .celsius }} °C'`;
    await alert('"zu_wärm" EVERY 1m FOR 2m', TOO_WARM, message);
    expect(await minutes(2, { Kühltruhe: -12.5, 冷凍庫: -20 })).toEqual([[], []]);
    expect(await active()).toEqual(['zu_wärm pending']);
    await read('Kühltruhe', -12.5);
    await clocked.advance('1m');
    const [{ body, headers }] = receiver.received as [NotificationReceiver['received'][0]];
    const nowMs = await clocked.now();
    expect(bodies()).toEqual([
      {
        type: 'ALERT_FIRING',
        id: headers['webhook-id'],
        account: '000000000000',
        database: 'plant',
        alert: 'zu_wärm',
        fingerprint: expect.stringMatching(/^[0-9a-f]{16}$/),
        state: 'firing',
        time: new Date(nowMs).toISOString(),
        activeSince: new Date(nowMs - 120_000).toISOString(),
        severity: 'kritisch',
        message: 'Kühltruhe hat -12.5 °C',
        labels: { alertname: 'zu_wärm', Gerät: 'Kühltruhe', severity: 'kritisch' },
        measures: { celsius: -12.5 },
        annotations: { summary: 'Kühltruhe hat -12.5 °C' },
      },
    ]);
    const signed = `${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`;
    const signature = createHmac('sha256', KEY).update(signed).digest('base64');
    expect(headers['webhook-signature']).toBe(`v1,${signature}`);
    expect(await active()).toEqual(['zu_wärm firing']);
    expect(await minutes(2, { Kühltruhe: -19 })).toEqual([
      ['resolved: Kühltruhe hat -12.5 °C'],
      [],
    ]);
    expect(await active()).toEqual([]);
    expect(
      await sql('SELECT state, sent_to_ops IS NOT NULL FROM plant.alert_history ORDER BY time'),
    ).toEqual([
      ['pending', 'false'],
      ['firing', 'true'],
      ['resolved', 'true'],
    ]);
  });

  describe('with a list of devices', () => {
    beforeEach(async () => {
      await sql('CREATE TABLE plant.devices ("Gerät" varchar PRIMARY KEY, max_celsius double)');
      await sql(
        `INSERT INTO plant.devices ("Gerät", max_celsius) VALUES ('Kühltruhe', -18), ('冷蔵庫', 5)`,
      );
    });

    test('each device has its own limit', async () => {
      await alert(
        'limits EVERY 1m',
        `SELECT "Gerät", max(celsius) AS celsius FROM plant.readings JOIN plant.devices USING ("Gerät")
         WHERE time > ago(1m) AND celsius > max_celsius GROUP BY 1`,
      );
      expect(await minutes(2, { Kühltruhe: 0, 冷蔵庫: 0 })).toEqual([['firing: celsius = 0'], []]);
      const [swapped] = await minutes(1, { Kühltruhe: -20, 冷蔵庫: 8 });
      expect(swapped?.sort()).toEqual(['firing: celsius = 8', 'resolved: celsius = 0']);
    });

    test('a silent device is reported until it sends again', async () => {
      for (const device of ['Kühltruhe', '冷蔵庫']) await read(device, 0);
      await alert(
        'silent EVERY 1m',
        `SELECT "Gerät" FROM plant.devices
         WHERE "Gerät" NOT IN (SELECT "Gerät" FROM plant.readings WHERE time > ago(150s))`,
        `, message = '{{ .Gerät }} schweigt'`,
      );
      expect(await minutes(4, { Kühltruhe: 0 })).toEqual([[], [], ['firing: 冷蔵庫 schweigt'], []]);
      expect(await minutes(1, { Kühltruhe: 0, 冷蔵庫: 0 })).toEqual([
        ['resolved: 冷蔵庫 schweigt'],
      ]);
    });
  });
});

test('a row that leaves during FOR is not announced, and KEEP FIRING FOR bridges a gap', async () => {
  await alert('warm EVERY 1m FOR 1m KEEP FIRING FOR 2m', TOO_WARM.replace('90s', '1m'));
  const states: string[] = [];
  for (const celsius of [0, -20, 0, 0, -20, -20, 0, -20, -20, -20, -20])
    states.push((await minutes(1, { a: celsius }))[0]!.join().split(':')[0]!);
  expect(states).toEqual(['', '', '', 'firing', '', '', '', '', '', 'resolved', '']);
});

test('a crash neither restarts FOR nor loses a notification that is still to be sent', async () => {
  await alert('warm EVERY 1m FOR 3m', TOO_WARM);
  await minutes(3, { a: 0 });
  await crash();
  receiver.webhook = 503;
  await read('a', 0);
  await clocked.advance('1m');
  const refused = bodies();
  expect(refused.map(({ state }) => state)).toContain('firing');
  await expect
    .poll(findings, { timeout: 30_000 })
    .toContain('Alerts cannot be delivered to the destination ops');
  await clocked.advance('2m');
  await clocked.server.kill();
  receiver.webhook = 204;
  receiver.received.length = 0;
  const now = `${Date.parse(refused[0].time) + 120_000}`;
  await start(['--clock-start', now], clocked.server.dataDir);
  await clocked.advance('0s');
  expect(bodies().map(({ state, id }) => [state, id === refused[0].id])).toEqual([
    ['firing', true],
    ['resolved', false],
  ]);
  await crash();
  await clocked.advance('1m');
  expect(bodies()).toEqual([]);
});

test('more refused changes than one round reads do not hold up another alert', async () => {
  receiver.refuses = 'unwanted';
  const numbers = 'SELECT CAST(n AS varchar) AS n FROM UNNEST(sequence(1, 600)) AS t (n)';
  for (const name of ['unwanted1', 'unwanted2']) await alert(`${name} EVERY 1h`, numbers);
  await clocked.advance('1s');
  await read('a', 0);
  await alert('warm EVERY 1m', TOO_WARM);
  const sent = 'SELECT alert FROM plant.alert_history WHERE sent_to_ops IS NOT NULL';
  await expect.poll(() => sql(sent).catch(() => []), { timeout: 60_000 }).toEqual([['warm']]);
  receiver.refuses = undefined;
  await expect.poll(() => sql(sent), { timeout: 60_000 }).toHaveLength(1201);
});

test('a row that a user adds to the history is sent once', async () => {
  await alert('warm EVERY 1m', TOO_WARM.replace('90s', '1m'));
  await sql(`INSERT INTO plant.alert_history (time, alert, fingerprint, state, destinations)
    VALUES (now() - 1ns, 'own', 'f', 'resolved', 'ops')`);
  const states = [await minutes(1, { a: 0 }), await minutes(1, { a: -20 })].flat();
  expect(states).toEqual([['resolved: ', 'firing: celsius = 0'], ['resolved: celsius = 0']]);
});

test('an alert that fires again after a pause has a new id', async () => {
  await read('a', 0);
  await alert('warm EVERY 1h', `SELECT * FROM promql(plant.readings, 'metrics_celsius > -15')`);
  for (const action of ['PAUSE', 'RESUME']) {
    await sql(`ALTER ALERT plant.warm ${action}`);
    await clocked.advance('1m');
  }
  const all = bodies();
  expect(all.map(({ state }) => state)).toEqual(['firing', 'resolved', 'firing']);
  expect(new Set(all.map(({ id }) => id)).size).toBe(3);
  expect(Date.parse(all[2].activeSince)).toBeGreaterThanOrEqual(Date.parse(all[1].time));
});

test('--pause-schedules evaluates and sends nothing', async () => {
  await alert('warm EVERY 1m', TOO_WARM);
  await crash(['--pause-schedules']);
  expect(await minutes(1, { a: 0 })).toEqual([[]]);
  await crash();
  await clocked.advance('0s');
  expect(changes()).toEqual(['firing: celsius = 0']);
});

test('a replaced alert keeps its state, and a paused or dropped one is resolved', async () => {
  await read('a', 0);
  await alert('warm EVERY 1m', TOO_WARM);
  expect(changes()).toEqual(['firing: celsius = 0']);
  await alert('warm EVERY 30s', TOO_WARM, `, message = 'warm'`);
  const step = async (statement: string) => {
    await sql(statement);
    await clocked.advance('1s');
    return changes();
  };
  expect(await step('ALTER ALERT plant.warm PAUSE')).toEqual(['resolved: warm']);
  const [listed] = await sql('SHOW ALERTS FROM plant');
  expect(listed?.slice(0, 5)).toEqual(['plant', 'warm', 'alert', '30s', 'true']);
  expect(await step(`${listed?.at(-1)}`)).toEqual([]);
  expect(await sql('SHOW ALERTS')).toEqual([listed]);
  expect(await step('ALTER ALERT plant.warm RESUME')).toEqual(['firing: warm']);
  expect(await step('DROP ALERT plant.warm')).toEqual(['resolved: warm']);
  expect(await step('DROP ALERT IF EXISTS plant.warm')).toEqual([]);
  await expect(sql('DROP ALERT plant.warm')).rejects.toThrow('The rule plant.warm does not exist.');
});

describe('a rule that cannot work', () => {
  test('raises an alert of its own, keeps its other alerts, and recovers by itself', async () => {
    await read('a', 1);
    const query = TOO_WARM.replace('max(celsius)', '6 / CAST(min(celsius) AS bigint)');
    await alert('ratio EVERY 1m', query.replace('90s', '1m'));
    expect(changes()).toEqual(['firing: celsius = 6']);
    expect(await minutes(2, { a: 0 })).toEqual([
      [expect.stringMatching(/^firing: The rule fails: .*by zero/i)],
      [],
    ]);
    expect(await active()).toEqual(['ratio firing', 'ratio firing']);
    await expect
      .poll(findings, { timeout: 30_000 })
      .toContain('The evaluation of plant.ratio fails');
    expect(await minutes(1, { a: 2 })).toEqual([
      [expect.stringMatching(/^resolved: The rule fails/)],
    ]);
    expect(await metric(clocked.server.url, 'tessera_rules_failing{rule="plant.ratio"}')).toBe(0);
  });

  test('says so if it has more rows than its limit', async () => {
    await alert(
      'many EVERY 1m',
      'SELECT CAST(n AS varchar) AS n FROM UNNEST(sequence(0, 1000)) AS t (n)',
    );
    expect(changes()).toEqual([expect.stringContaining('more than 1000 rows')]);
  });

  test('fires for the first of several rows with the same labels, and says so', async () => {
    await read('a', 1);
    await clocked.advance('1s');
    await read('a', 2);
    await alert('raw EVERY 1m', 'SELECT "Gerät", celsius FROM plant.readings ORDER BY time DESC');
    expect(changes().sort()).toEqual([
      expect.stringContaining('firing: The rule fails: several rows have the labels {Gerät="a"'),
      'firing: celsius = 2',
    ]);
  });

  test('stops when its creator loses a permission', async () => {
    const { url, accessKeyId, secretAccessKey } = clocked.server;
    const credentials = { accessKeyId, secretAccessKey };
    const iam = new IAMClient({ endpoint: url, region: 'us-east-1', credentials });
    const UserName = 'engineer';
    await iam.send(new CreateUserCommand({ UserName }));
    const { AccessKey: key } = await iam.send(new CreateAccessKeyCommand({ UserName }));
    const allow = (PolicyName: string, actions: readonly string[], Resource = '*') => {
      const Statement = [
        { Effect: 'Allow', Action: actions.map((each) => `timestream:${each}`), Resource },
      ];
      const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
      return iam.send(new PutUserPolicyCommand({ UserName, PolicyName, PolicyDocument }));
    };
    const { query } = clientsOf({
      url,
      accessKeyId: key!.AccessKeyId!,
      secretAccessKey: key!.SecretAccessKey!,
    });
    const create = () =>
      rowsOf(query, `CREATE ALERT plant.own EVERY 1m WITH (notify = 'ops') AS ${TOO_WARM}`);
    await allow('read', ['Select'], 'arn:aws:timestream:*:*:database/plant/table/readings');
    await expect(create()).rejects.toThrow('timestream:CreateScheduledQuery');
    await allow('alerts', ['CreateScheduledQuery', 'WriteRecords']);
    await expect(create()).rejects.toThrow('timestream:CreateTable');
    await allow('tables', ['CreateTable', 'SelectValues']);
    await create();
    await clocked.advance('0s');
    expect(await rowsOf(query, 'SHOW ALERTS')).toEqual([]);
    await expect(rowsOf(query, 'SHOW ACTIVE ALERTS FROM plant')).rejects.toThrow('not authorized');
    await expect(rowsOf(query, 'DROP ALERT plant.own')).rejects.toThrow('DeleteScheduledQuery');
    await iam.send(new DeleteUserPolicyCommand({ UserName, PolicyName: 'read' }));
    expect(await minutes(1, { a: 0 })).toEqual([
      [
        expect.stringMatching(
          /^firing: The rule fails: .*not authorized to perform: timestream:Select/,
        ),
      ],
    ]);
  });
});

test('a typed dimension identifies an alert like a string', async () => {
  await sql(
    'CREATE TABLE plant.meters (id bigint, time timestamp, kwh double, PRIMARY KEY (id, time))',
  );
  await sql('INSERT INTO plant.meters (id, time, kwh) VALUES (1, now(), 5), (2, now(), 7)');
  await alert('use EVERY 1m', 'SELECT id, max(kwh) AS kwh FROM plant.meters GROUP BY id');
  expect(
    bodies()
      .map(({ labels, measures }) => [labels.id, measures])
      .sort(),
  ).toEqual([
    ['1', { kwh: 5 }],
    ['2', { kwh: 7 }],
  ]);
});

test('values from rows stay text in every format', async () => {
  await read('<!channel> @all [x](http://h) *b* {{ 1 }}', 0);
  const created = await sql(
    `CREATE ALERT plant.warm EVERY 1m WITH (message = '{{ .Gerät }}') AS ${TOO_WARM}`,
  );
  expect(created).toEqual([['true', 'Notifications go to ops, slack, discord, teams, topic.']]);
  await clocked.advance('0s');
  expect(changes()).toEqual(['firing: <!channel> @all [x](http://h) *b* {{ 1 }}']);
  const sent = chat.received
    .filter(({ by }) => by === 'webhook')
    .map(({ body }) => JSON.parse(body));
  const withKey = (key: string) => sent.find((body) => key in body);
  expect(sent).toHaveLength(3);
  expect(withKey('text').text.split('\n').slice(0, 2)).toEqual([
    '[FIRING] plant.warm',
    '&lt;!channel&gt; @\u200ball [x]\u200b(http://h) *b* {{ 1 }}',
  ]);
  expect(withKey('content')).toEqual({
    content: expect.stringContaining('\\<!channel\\> @all \\[x\\](http://h) \\*b\\*'),
    allowed_mentions: { parse: [] },
  });
  expect(withKey('attachments').attachments[0].content.body[1].inlines).toEqual([
    { type: 'TextRun', text: '<!channel> @all [x](http://h) *b* {{ 1 }}' },
  ]);
  const published = new URLSearchParams(chat.received.find(({ by }) => by === 'sns')?.body);
  const message = JSON.parse(published.get('Message')!);
  expect(published.get('TopicArn')).toBe('arn:aws:sns:us-east-1:000000000000:alerts.fifo');
  expect([message.type, message.id]).toEqual([
    'ALERT_FIRING',
    published.get('MessageDeduplicationId'),
  ]);
});

test('a table that an alert needs cannot be changed until the alert is paused', async () => {
  await alert('warm EVERY 1m', TOO_WARM);
  await alert(
    'prom EVERY 1m',
    `SELECT * FROM promql(plant.readings, 'metrics_celsius{"Gerät"="a"} > 0')`,
  );
  const refusal =
    /depend on it: plant\.(prom, plant\.warm|warm, plant\.prom)\. Pause or drop them first/;
  for (const change of [
    'RENAME COLUMN celsius TO c',
    'DROP COLUMN celsius',
    'RENAME TO plant.other',
  ])
    await expect(sql(`ALTER TABLE plant.readings ${change}`)).rejects.toThrow(refusal);
  await expect(sql('ALTER TABLE plant.readings ALTER celsius TYPE varchar')).rejects.toThrow(
    refusal,
  );
  const deletion = new DeleteTableCommand({ DatabaseName: 'plant', TableName: 'readings' });
  await expect(clocked.server.write.send(deletion)).rejects.toThrow(refusal);
  await sql('ALTER TABLE plant.readings ADD COLUMN humidity double');
  await sql('ALTER TABLE plant.readings RENAME COLUMN humidity TO damp');
  for (const name of ['warm', 'prom']) await sql(`ALTER ALERT plant.${name} PAUSE`);
  await sql('ALTER TABLE plant.readings RENAME COLUMN celsius TO c');
  for (const statement of [
    'DROP TABLE plant.alert_history',
    'ALTER TABLE plant.alert_history DROP COLUMN labels',
  ])
    await expect(sql(statement)).rejects.toThrow("it has the state of the database's alerts");
});

test('another table with the name of the history is left alone', async () => {
  await sql('CREATE TABLE plant.alert_history (site varchar, time timestamp, note varchar)');
  await expect(alert('warm EVERY 1m', TOO_WARM)).rejects.toThrow('but that is another table');
});

test('a database without alerts lists none, and PrepareQuery creates nothing', async () => {
  const command = new PrepareQueryCommand({
    QueryString: `CREATE ALERT plant.warm EVERY 1m AS ${TOO_WARM}`,
    ValidateOnly: true,
  });
  const { Columns } = await clocked.server.query.send(command);
  expect(Columns?.map(({ Name }) => Name)).toEqual(['result', 'note']);
  expect([await sql('SHOW ALERTS'), await active()]).toEqual([[], []]);
});

test.each([
  [`nowhere.a EVERY 1m AS ${TOO_WARM}`, 'nowhere'],
  [`a EVERY 1m AS ${TOO_WARM}`, 'Write the name of a rule as database.name'],
  [`plant.a AS ${TOO_WARM}`, 'The query syntax is invalid'],
  [`plant.a EVERY 10ms AS ${TOO_WARM}`, 'EVERY takes an interval from 1s to 366d'],
  [`plant.a EVERY 1m FOR 5 AS ${TOO_WARM}`, 'FOR takes an interval'],
  [`plant.a EVERY 1m WITH (url = 'http://h') AS ${TOO_WARM}`, "The property 'url' does not exist"],
  [
    `plant.a EVERY 1m WITH (notify = 'http://h') AS ${TOO_WARM}`,
    "There is no destination 'http://h'",
  ],
  [`plant.a EVERY 1m WITH (notify = 'theirs') AS ${TOO_WARM}`, "There is no destination 'theirs'"],
  [`plant.a EVERY 1m WITH (labels = '[1]') AS ${TOO_WARM}`, 'must be a JSON object of strings'],
  [
    `plant.a EVERY 1m WITH (message = '{{ .celcius }}') AS ${TOO_WARM}`,
    'there is no field .celcius',
  ],
  [
    `plant.a EVERY 1m WITH (message = '{{ celsius }}') AS ${TOO_WARM}`,
    'write .celsius for the column',
  ],
  [`plant.a EVERY 1m WITH (row_limit = 1001) AS ${TOO_WARM}`, 'a whole number from 1 to 1000'],
  ['plant.a EVERY 1m AS SELECT nothing FROM plant.readings', 'nothing'],
  [
    'plant.a EVERY 1m AS SELECT upper("Gerät") FROM plant.readings',
    'Column 1 of the alert needs a name',
  ],
  ['plant.a EVERY 1m AS SELECT ARRAY[1] AS x', 'cannot have a column of type array'],
  ["plant.a EVERY 1m AS SELECT * FROM promql(plant.none, 'up')", 'none'],
  [
    "plant.a EVERY 1m AS SELECT * FROM promql(plant.readings, 'up[5m]')",
    'needs a scalar or an instant vector',
  ],
  [
    `plant.a EVERY 1m AS SELECT '${'x'.repeat(33_000)}' AS x`,
    'A rule can have at most 32768 characters',
  ],
])('CREATE ALERT %#: a mistake is refused with its cause', async (rest, message) => {
  await expect(sql(`CREATE ALERT ${rest}`)).rejects.toThrow(message);
  expect(await sql('SHOW ALERTS')).toEqual([]);
});

test('--compatible-with 0.6.0 refuses alerts', async () => {
  const server = await startTessera({ args: ['--compatible-with', '0.6.0'] });
  try {
    await rowsOf(server.query, 'CREATE DATABASE plant');
    await expect(rowsOf(server.query, 'CREATE ALERT plant.a EVERY 1m AS SELECT 1')).rejects.toThrow(
      'Alerts and recording rules can be created when all members run this version without --compatible-with',
    );
    expect(await rowsOf(server.query, 'SHOW TABLES FROM plant')).toEqual([]);
  } finally {
    await server.dispose();
  }
});
