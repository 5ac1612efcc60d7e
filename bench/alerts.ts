/**
 * `npm run bench -- alerts [--rules 100,1000] [--minutes 5]`
 *
 * Measures the share of one core that small alerts take, each of which is evaluated once a minute.
 * A thousand devices report every minute, and each rule watches one of them; one in a hundred fires
 * and is resolved in turn. The manual clock makes the minutes pass, and only the CPU time of its
 * advances counts, which is that of all threads of the server. The first minutes warm it up.
 */
import { join } from 'node:path';
import { recordFigures } from './lib/figures.ts';
import { listFlag, numberFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';

const RULES = (listFlag('rules') ?? ['100', '1000']).map(Number);
const MINUTES = numberFlag('minutes', 5);
const WARMING_MINUTES = 3;
const DEVICES = 1000;

const QUERIES: Readonly<Record<string, (device: string) => string>> = {
  'a fixed limit in SQL': (device) =>
    `SELECT device, max(celsius) AS celsius FROM plant.readings
     WHERE device = '${device}' AND time > ago(90s) AND celsius > 0 GROUP BY 1`,
  'a limit from a list in SQL': (device) =>
    `SELECT device, max(celsius) AS celsius FROM plant.readings JOIN plant.devices USING (device)
     WHERE device = '${device}' AND time > ago(90s) AND celsius > max_celsius GROUP BY 1`,
  PromQL: (device) =>
    `SELECT * FROM promql(plant.readings, 'metrics_celsius{device="${device}"} > 0')`,
};

console.log(`machine   ${describeMachine()}`);
await Harness.run(async ({ directory }) => {
  for (const [at, [kind, queryOf]] of Object.entries(QUERIES).entries()) {
    const cells: Record<string, string> = {};
    for (const rules of RULES) {
      const server = await BenchServer.start(join(directory, `${at}-${rules}`), [
        '--clock',
        'manual',
      ]);
      const seconds = await secondsPerMinute(server, rules, queryOf).finally(() =>
        server.stop('SIGKILL'),
      );
      const each = `${((1000 * seconds) / rules).toFixed(2)} ms of CPU time for each evaluation`;
      console.log(`rules     ${rules} × ${kind}: ${(seconds / 60).toFixed(3)} of a core; ${each}`);
      cells[`${rules.toLocaleString('en')} rules`] = `${((100 * seconds) / 60).toFixed(1)} %`;
    }
    recordFigures({ table: 'alerts', row: kind, cells });
  }
});

async function secondsPerMinute(
  server: BenchServer,
  rules: number,
  queryOf: (device: string) => string,
): Promise<number> {
  const sql = async (QueryString: string) => {
    let page = JSON.parse(await server.call('Query', { QueryString }));
    while (page.NextToken)
      page = JSON.parse(await server.call('Query', { QueryString, NextToken: page.NextToken }));
    return page.Rows[0]?.Data[0].ScalarValue;
  };
  const devices = `UNNEST(sequence(0, ${DEVICES - 1})) AS t (n)`;
  const device = `'d' || CAST(n AS varchar)`;
  await sql('CREATE DATABASE plant');
  await sql('CREATE TABLE plant.readings (device varchar, time timestamp, celsius double)');
  await sql('CREATE TABLE plant.devices (device varchar PRIMARY KEY, max_celsius double)');
  await sql(
    `INSERT INTO plant.devices (device, max_celsius) SELECT ${device}, 0e0 FROM ${devices}`,
  );
  for (let rule = 0; rule < rules; rule++)
    await sql(`CREATE ALERT plant.r${rule} EVERY 1m AS ${queryOf(`d${rule % DEVICES}`)}`);
  let seconds = 0;
  for (let minute = -WARMING_MINUTES; minute < MINUTES; minute++) {
    const isWarm = minute % 2 === 0;
    await sql(`INSERT INTO plant.readings (device, time, celsius)
      SELECT ${device}, now(), if(${isWarm} AND n % 100 = 0, 1e0, -18e0) FROM ${devices}`);
    const before = server.cpuSeconds();
    await server.advance('1m');
    if (minute >= 0) seconds += server.cpuSeconds() - before;
  }
  const evaluations = await server.metric('tessera_rule_evaluations_total', 'outcome="ok"');
  const fired = Number(
    await sql(`SELECT count(*) FROM plant.alert_history WHERE state = 'firing'`),
  );
  if (evaluations < rules * (WARMING_MINUTES + MINUTES) || fired < (rules / 100) * (MINUTES / 2))
    throw new Error(
      `only ${evaluations} evaluations have succeeded, and ${fired} alerts have fired`,
    );
  return seconds / MINUTES;
}
