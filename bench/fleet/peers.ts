/** Runs the queries of a fleet on ClickHouse and VictoriaMetrics. */
import { dirname, join } from 'node:path';
import type { Harness } from '../lib/harness.ts';
import { objectFiles } from '../lib/object-reader.ts';
import { definitionsOf, stringType, timeColumn } from '../lib/peers/clickhouse.ts';
import { CHDB, EmbeddedPeer } from '../lib/peers/embedded-peer.ts';
import { VictoriaMetrics } from '../lib/peers/victoria-metrics.ts';
import { disableResultCaches } from '../questions/peers.ts';
import { bodiesOf } from './lines.ts';
import { measure, type Outcome } from './measure.ts';
import { Home, type Scenario, tesseraData } from './scenario.ts';
import { TABLE } from './workloads.ts';

export async function measureClickHouse(harness: Harness, scenario: Scenario): Promise<Outcome> {
  const home = new Home(join(scenario.directory, 'clickhouse'));
  const chdb = await EmbeddedPeer.install(home.path, CHDB, scenario.root);
  await harness.start(chdb);
  await disableResultCaches(chdb);
  if (!home.isLoaded) await loadClickHouse(chdb, scenario);
  home.markLoaded();
  const dialect = { ...CHDB.dialect, maxBy: 'argMax', regexpLike: 'match' };
  const runs = await measure(scenario.queries, ({ sql }, run) =>
    chdb.executeSql(sql(run, dialect)),
  );
  const bytes = await chdb.diskBytes();
  await harness.stop();
  return { name: 'ClickHouse', runs, bytes };
}

/**
 * Loads the objects that Tessera wrote into one part. The sort order serves filters on the first
 * key, and a Bloom filter lets those on each other key skip granules.
 */
async function loadClickHouse(chdb: EmbeddedPeer, scenario: Scenario): Promise<void> {
  const { workload } = scenario;
  const keys = Object.keys(workload.keys);
  const measures = workload.measures.map(({ name }) => name);
  const columns = definitionsOf([
    ...Object.entries(workload.keys).map(([name, values]) => ({
      name,
      type: stringType(values),
    })),
    timeColumn(3),
    ...workload.measures.map(({ name, isCounter = false }) => ({
      name,
      type: 'Float64',
      isSequence: isCounter,
    })),
  ]);
  const indexes = keys
    .slice(1)
    .map((name) => `INDEX by_${name} ${name} TYPE bloom_filter GRANULARITY 1`);
  const files = `${dirname(objectFiles(tesseraData(scenario))[0]?.[0] ?? '')}/*.parquet`;
  for (const sql of [
    `CREATE TABLE ${TABLE} (${columns}, ${indexes}) ENGINE = MergeTree ORDER BY (${keys}, time)`,
    `INSERT INTO ${TABLE} SELECT ${keys}, time, ${measures} FROM file('${files}', 'Parquet')`,
    `OPTIMIZE TABLE ${TABLE} FINAL`,
  ]) {
    await chdb.executeSql(sql);
  }
}

/** Returns undefined if no query has a PromQL form. */
export async function measureVictoriaMetrics(
  harness: Harness,
  scenario: Scenario,
): Promise<Outcome | undefined> {
  const { fromMs, readings, workload } = scenario;
  const queries = scenario.queries.filter(({ promQl }) => promQl);
  if (queries.length === 0) return undefined;
  const home = new Home(join(scenario.directory, 'victoria-metrics'));
  const peer = await VictoriaMetrics.build(home.path, scenario.root);
  await harness.start(peer);
  if (!home.isLoaded) {
    await peer.streamLines(bodiesOf(scenario));
    await peer.settle();
  }
  const untilMs = fromMs + readings * workload.intervalMs;
  const runs = await measure(queries, ({ promQl }, run) =>
    peer.samples(promQl?.(run) ?? '', fromMs, untilMs),
  );
  // It has no WAL, so its rows are certain to be on disk only after it has stopped.
  await harness.stop();
  home.markLoaded();
  return { name: 'VictoriaMetrics', runs, bytes: await peer.diskBytes() };
}
