/** Measures DuckDB and ClickHouse. Both get their rows from the objects that Tessera wrote. */

import { dirname } from 'node:path';
import { textFlag } from '../lib/flags.ts';
import type { Harness } from '../lib/harness.ts';
import { cpuMs } from '../lib/machine.ts';
import { ObjectReader, objectFiles } from '../lib/object-reader.ts';
import { definitionsOf, selectFromFiles, timeColumn } from '../lib/peers/clickhouse.ts';
import { CHDB, EmbeddedPeer } from '../lib/peers/embedded-peer.ts';
import { CLICKHOUSE, DUCKDB, EXACT } from './dialects.ts';
import { type Measurement, measureAll, measureOnce, runAll, type SqlSystem } from './measure.ts';
import { CONSTRAINED_BYTES } from './states.ts';
import type { Workload } from './workload.ts';

type Measurements = Promise<readonly Measurement[]>;

/** Computes the results with which all others are compared. */
export function exactResults(dataDir: string, { queries }: Workload): Measurements {
  return withDuckDb(ObjectReader.open(dataDir), EXACT, (system) => runAll(system, queries));
}

/** Runs each query on a new instance. */
export async function coldDuckDb(dataDir: string, { queries }: Workload): Measurements {
  const measurements = [];
  for (const query of queries) {
    const reader = ObjectReader.open(dataDir);
    measurements.push(await withDuckDb(reader, DUCKDB, (system) => measureOnce(system, query)));
  }
  return measurements;
}

/** Gives DuckDB the memory limit of Tessera's whole process. */
export function constrainedDuckDb(dataDir: string, { queries }: Workload): Measurements {
  const reader = ObjectReader.open(dataDir, CONSTRAINED_BYTES);
  return withDuckDb(reader, DUCKDB, async (system) => {
    await runAll(system, queries);
    return measureAll(system, queries);
  });
}

async function withDuckDb<Result>(
  opening: Promise<ObjectReader>,
  dialect: typeof DUCKDB,
  work: (system: SqlSystem) => Promise<Result>,
): Promise<Result> {
  const reader = await opening;
  try {
    const execute: SqlSystem['execute'] = (sql) => reader.executeSql(sql);
    return await work({ dialect: dialect(reader.tables[0] ?? ''), execute, cpuMs });
  } finally {
    reader.close();
  }
}

export async function warmClickHouse(
  harness: Harness,
  dataDir: string,
  { queries, clickHouse }: Workload,
): Measurements {
  try {
    const chdb = await EmbeddedPeer.install(harness.directory, CHDB, textFlag('keep'));
    await harness.start(chdb);
    await disableResultCaches(chdb);
    const directory = dirname(objectFiles(dataDir)[0]?.[0] ?? '');
    const columns = [timeColumn(9), ...clickHouse.columns];
    await chdb.executeSql(
      `CREATE TABLE bench.generated (${definitionsOf(columns)}) ENGINE = MergeTree ` +
        `ORDER BY (${clickHouse.orderBy}) AS ${selectFromFiles(`${directory}/*.parquet`, 'Parquet', columns)}`,
    );
    await chdb.executeSql('OPTIMIZE TABLE bench.generated FINAL');
    const system: SqlSystem = {
      dialect: CLICKHOUSE('bench.generated'),
      execute: (sql) => chdb.executeSql(sql),
      cpuMs: () => chdb.cpuSeconds() * 1000,
    };
    await runAll(system, queries);
    return await measureAll(system, queries);
  } finally {
    await harness.stop();
  }
}

/** A query that is repeated must not be answered from what its earlier runs have found. */
export async function disableResultCaches(chdb: EmbeddedPeer): Promise<void> {
  for (const name of ['use_query_cache', 'use_query_condition_cache']) {
    await chdb.executeSql(`SET ${name} = 0`);
    const { rows } = await chdb.executeSql(`SELECT getSetting('${name}')`);
    if (Number(rows[0]?.[0]) !== 0) throw new Error(`the session did not keep ${name} = 0`);
  }
}
