/**
 * `npm run bench -- questions [--seed N] [--rows 1000000] [--questions 40] [--alone] [--json FILE]`
 *
 * Runs random queries on a random table, both generated from the seed. Each query runs on Tessera,
 * on DuckDB over the objects that Tessera wrote, and on ClickHouse (the chdb library; `--alone`
 * skips it). The benchmark fails if their results differ.
 *
 * Tessera is measured in three states:
 *
 *   mixed    older rows are sealed; recent and late rows are in memory
 *   stored   all rows are sealed
 *   part     like stored, on a table with a quarter of the rows, to show how queries scale
 *
 * The comparison uses CPU time, which is least affected by other load on the machine.
 */
import { dirname, join } from 'node:path';
import { loadText, Stage } from './dashboards/stage.ts';
import type { TimedRows } from './dashboards/system.ts';
import { Tessera } from './dashboards/tessera.ts';
import { numberFlag, switchFlag } from './flags.ts';
import { ObjectReader, objectFiles } from './history/object-reader.ts';
import { writeResults } from './json-file.ts';
import { cpuMs, describeMachine, median } from './machine.ts';
import { CHDB, EmbeddedPeer } from './peers/embedded-peer.ts';
import { CLICKHOUSE, type Dialect, DUCKDB, EXACT, TESSERA } from './questions/dialects.ts';
import { type RandomQuestion, randomQuestion } from './questions/grammar.ts';
import { Random } from './questions/random.ts';
import {
  type Asked,
  differencesOf,
  printQuestions,
  type QuestionResult,
  questionsJson,
} from './questions/report.ts';
import { lastPart, linesOf, type RandomTable, randomTable } from './questions/table.ts';

const SEED = numberFlag('seed', (Date.now() % 1e6) + 1);
const HOUR_MS = 3_600_000;
const MEASURED_MS = 150;
const RUNS_MIN = 3;
const PART = 0.25;
const CLICKHOUSE_TYPES = {
  double: 'Nullable(Float64)',
  bigint: 'Nullable(Int64)',
  varchar: 'LowCardinality(Nullable(String))',
  boolean: 'Nullable(Bool)',
} as const;

/** A system under test: its dialect, a query function and its cumulative CPU time. */
interface Asking {
  readonly dialect: Dialect;
  readonly ask: (sql: string) => Promise<Pick<TimedRows, 'ms' | 'rows'>>;
  readonly cpuMs: () => number;
}

const random = new Random(SEED);
const untilMs = Math.floor(Date.now() / HOUR_MS) * HOUR_MS;
const table = randomTable(random, numberFlag('rows', 1_000_000), untilMs);
const part = lastPart(table, PART);
const questions = Array.from({ length: numberFlag('questions', 40) }, () =>
  randomQuestion(random, table),
);
console.log(`machine   ${describeMachine()}`);
console.log(`table     seed ${SEED}: ${JSON.stringify(table)}`);
await Stage.run(async (stage) => {
  const dataDir = join(stage.directory, 'tessera');
  const ours = await askTessera(stage, dataDir);
  const clickHouse = switchFlag('alone') ? [] : await askClickHouse(stage, dataDir);
  const results = ours.map((result, at) => ({ ...result, clickHouse: clickHouse[at] }));
  printQuestions(results);
  console.log(`load      ${loadText()} after the run`);
  writeResults({ questions: questionsJson(results, { seed: SEED, rows: table.rows }) });
  if (results.some((result) => differencesOf(result).length > 0)) process.exitCode = 1;
});

async function askTessera(stage: Stage, dataDir: string): Promise<readonly QuestionResult[]> {
  const hours = (untilMs - table.fromMs) / HOUR_MS;
  const tessera = new Tessera({ dataDir, hours, memoryHours: 1, takes: 'lines' });
  await stage.start(tessera);
  const tables = [
    ['whole', table],
    ['part', part],
  ] as const;
  for (const [name, rows] of tables) {
    await tessera.createTable(name, Math.ceil(hours * table.hotShare) + 1);
    await tessera.loadLines(name, linesOf(rows, 'old'));
  }
  await tessera.advance(1);
  for (const [name, rows] of tables) {
    await tessera.loadLines(name, linesOf(rows, 'recent'));
    await tessera.loadLines(name, linesOf(rows, 'late'));
  }
  const asking: Asking = {
    dialect: TESSERA((of) => (of === table ? 'bench.whole' : 'bench.part')),
    ask: (sql) => tessera.askSql(sql),
    cpuMs: () => tessera.cpuSeconds() * 1000,
  };
  const hotRows = await tessera.metric('tessera_memory_rows');
  console.log(`mixed     ${hotRows} rows are in memory, with those of the smaller table`);
  await warm(asking, tessera);
  const mixed = [];
  for (const question of questions) mixed.push(await measured(asking, question));
  await tessera.makeMagnetic();
  await warm(asking, tessera);
  const reader = await ObjectReader.open(dataDir);
  const duckDb: Asking = {
    dialect: DUCKDB(() => reader.tables[0] ?? ''),
    ask: (sql) => reader.askSql(sql),
    cpuMs,
  };
  const exactly = EXACT(() => reader.tables[0] ?? '');
  const results: QuestionResult[] = [];
  for (const [at, question] of questions.entries()) {
    const sql = question.sql(asking.dialect, table);
    results.push({
      question,
      sql,
      mixed: mixed[at] as Asked,
      stored: await measured(asking, question),
      duckDb: await measured(duckDb, question),
      part: await measured(asking, question, part),
      ...(question.tolerance && { exact: await answered(duckDb, question.sql(exactly, table)) }),
      plan: (await asking.ask(`EXPLAIN ${sql}`)).rows.map((row) => String(row[0])),
    });
  }
  await reader.close();
  await stage.stop();
  return results;
}

/** An object enters the object cache after it has been requested twice. */
async function warm(asking: Asking, tessera: Tessera): Promise<void> {
  for (const rows of [table, part, table, part]) {
    for (const question of questions) await answered(asking, question.sql(asking.dialect, rows));
  }
  await tessera.settle();
}

async function askClickHouse(stage: Stage, dataDir: string): Promise<readonly Asked[]> {
  try {
    const chdb = await EmbeddedPeer.install(stage.directory, CHDB);
    await stage.start(chdb);
    const directory = dirname(objectFiles(dataDir)[0]?.[0] ?? '');
    const columns = [
      "time DateTime64(9, 'UTC')",
      ...table.dimensions.map(({ name }) => `${name} LowCardinality(String)`),
      ...table.measures.map(({ name, type }) => `${name} ${CLICKHOUSE_TYPES[type]}`),
    ].join(', ');
    await chdb.askSql(
      'CREATE TABLE bench.whole ENGINE = MergeTree ORDER BY (device, time) AS SELECT * FROM ' +
        `file('${directory}/*.parquet', 'Parquet', '${columns.replaceAll("'", "\\'")}')`,
    );
    await chdb.askSql('OPTIMIZE TABLE bench.whole FINAL');
    const asking: Asking = {
      dialect: CLICKHOUSE(() => 'bench.whole'),
      ask: (sql) => chdb.askSql(sql),
      cpuMs: () => chdb.cpuSeconds() * 1000,
    };
    const asked = [];
    for (const question of questions) asked.push(await measured(asking, question));
    await stage.stop();
    return asked;
  } catch (error) {
    if (stage.isInterrupted) throw error;
    console.log(`left out: chdb: ${error}`);
    await stage.stop();
    return [];
  }
}

/** Runs the query once for its result, then repeats it until the timing is reliable. */
async function measured(
  asking: Asking,
  question: RandomQuestion,
  of: RandomTable = table,
): Promise<Asked> {
  const sql = question.sql(asking.dialect, of);
  const answer = await answered(asking, sql);
  if (answer.error !== undefined) return answer;
  const times: number[] = [];
  const before = asking.cpuMs();
  for (let spent = 0; spent < MEASURED_MS || times.length < RUNS_MIN; spent += times.at(-1) ?? 0) {
    times.push((await asking.ask(sql)).ms);
  }
  return { ...answer, ms: median(times), cpuMs: (asking.cpuMs() - before) / times.length };
}

async function answered({ ask }: Asking, sql: string): Promise<Asked> {
  const unknown = { ms: Number.NaN, cpuMs: Number.NaN };
  try {
    return { rows: (await ask(sql)).rows, ...unknown };
  } catch (error) {
    return { error: String(error), rows: [], ...unknown };
  }
}
