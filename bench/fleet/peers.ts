/** Runs the queries of a fleet on ClickHouse and VictoriaMetrics. */
import { dirname } from 'node:path';
import type { Harness } from '../lib/harness.ts';
import { objectFiles } from '../lib/object-reader.ts';
import { CHDB, EmbeddedPeer } from '../lib/peers/embedded-peer.ts';
import { VictoriaMetrics } from '../lib/peers/victoria-metrics.ts';
import { disableResultCaches } from '../questions/peers.ts';
import { measure, type Outcome } from './measure.ts';
import { linesOf, type Scope, TABLE, type Workload } from './workloads.ts';

/** Loads the objects that Tessera wrote into one part, with Delta and ZSTD codecs. */
export async function measureClickHouse(
  harness: Harness,
  dataDir: string,
  workload: Workload,
  scope: Scope,
): Promise<Outcome> {
  const { keys, measures } = workload;
  const chdb = await EmbeddedPeer.install(harness.directory, CHDB);
  await harness.start(chdb);
  await disableResultCaches(chdb);
  const columns = [
    ...keys.map((name) => `${name} LowCardinality(String) CODEC(ZSTD)`),
    "time DateTime64(3, 'UTC') CODEC(Delta, ZSTD)",
    ...measures.map((name) => `${name} Float64 CODEC(Delta, ZSTD)`),
  ];
  const files = `${dirname(objectFiles(dataDir)[0]?.[0] ?? '')}/*.parquet`;
  for (const sql of [
    `CREATE TABLE ${TABLE} (${columns}) ENGINE = MergeTree ORDER BY (${keys}, time)`,
    `INSERT INTO ${TABLE} SELECT ${keys}, time, ${measures} FROM file('${files}', 'Parquet')`,
    `OPTIMIZE TABLE ${TABLE} FINAL`,
  ]) {
    await chdb.executeSql(sql);
  }
  const dialect = { maxBy: 'argMax', timestamp: CHDB.dialect.timestamp };
  const runs = await measure(workload.queries(scope), ({ sql }, run) =>
    chdb.executeSql(sql(run, dialect)),
  );
  const { rows } = await chdb.executeSql(
    "SELECT sum(bytes_on_disk) FROM system.parts WHERE active AND table = 'fleet'",
  );
  await harness.stop();
  return { name: 'ClickHouse', runs, bytes: Number(rows[0]?.[0]) };
}

export async function measureVictoriaMetrics(
  harness: Harness,
  workload: Workload,
  scope: Scope,
): Promise<Outcome> {
  const peer = await VictoriaMetrics.build(harness.directory);
  await harness.start(peer);
  await peer.loadLines(linesOf(workload, scope));
  await peer.settle();
  const untilMs = scope.fromMs + scope.readings * workload.intervalMs;
  const runs = await measure(
    workload.queries(scope).filter(({ promQl }) => promQl),
    ({ promQl }, run) => peer.samples(promQl?.(run) ?? '', scope.fromMs, untilMs),
  );
  const bytes = await peer.diskBytes();
  await harness.stop();
  return { name: 'VictoriaMetrics', runs, bytes };
}
