/**
 * `npm run bench -- history [--hosts 100] [--days 1] [--interval 10] [--runs 5] [--objects]
 *                           [--by-host] [--ahead] [--memory-limit SIZE] [--data DIR] [--alone]
 *                           [--delete] [--json FILE]`
 *
 * Nine questions about all rows of a history, asked of Tessera and of ClickHouse (as the library
 * chdb). Hosts report ten values every `--interval` seconds for `--days` days, which end before the
 * six hours that the table keeps in memory. Tessera is asked twice: when the last row has been
 * acknowledged, and again when background work has nothing left to do. With `--objects`, DuckDB
 * answers as well, from the files that Tessera wrote.
 *
 * With `--by-host` the whole history of each host comes after that of the one before, and Tessera is
 * asked meanwhile, too. With `--ahead` a thread prepares what is sent next, which makes very large
 * loads quicker, but takes a processor from the server. `--memory-limit` is that of the server.
 * `--data` keeps Tessera's rows in that folder. The next run with it does not load them again, and
 * also tells how long the first answers after the start take. `--alone` leaves ClickHouse out.
 * `--delete` ends with deleting one row in a hundred of all hosts, also from a folder that is kept.
 *
 * Answers are compared, and the benchmark fails when two differ.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuRows, cpuRowsByHost, type DataScope, END_MS, rowCount } from './dashboards/cpu-data.ts';
import { loadText, Stage } from './dashboards/stage.ts';
import { Tessera } from './dashboards/tessera.ts';
import { numberFlag, switchFlag, textFlag } from './flags.ts';
import type { Rows } from './history/answers.ts';
import { ObjectReader } from './history/object-reader.ts';
import {
  CLICKHOUSE,
  type HistoryDialect,
  type HistoryQuestion,
  historyQuestions,
  TESSERA,
} from './history/questions.ts';
import {
  type Answered,
  type AskedQuestion,
  differencesOf,
  type HistoryResult,
  historyJson,
  printHistory,
} from './history/report.ts';
import { writeResults } from './json-file.ts';
import { describeMachine, median } from './machine.ts';
import { CHDB, EmbeddedPeer } from './peers/embedded-peer.ts';

const HOUR_MS = 3_600_000;
const SCOPE: DataScope = {
  hosts: numberFlag('hosts', 100),
  hours: numberFlag('days', 1) * 24,
  intervalMs: numberFlag('interval', 10) * 1000,
};
const RUNS = numberFlag('runs', 5);
const WARM_MS = 1000;
const MEASURED_MS = 1000;
const MEMORY_HOURS = 6;
/**
 * The first time of the data: an hour more than needed lies between the last one and what is hot.
 */
const FROM_MS = END_MS - (MEMORY_HOURS + 1 + SCOPE.hours) * HOUR_MS;
/** Late rows gather for ten minutes at most before they are written to objects. */
const SETTLE_HOURS = 1;

const IS_BY_HOST = switchFlag('by-host');
const rowsFrom = (fromMs: number) => (IS_BY_HOST ? cpuRowsByHost : cpuRows)(SCOPE, fromMs);

const machine = describeMachine();
console.log(`machine   ${machine}`);
console.log(
  `data      ${SCOPE.hosts} hosts, ${SCOPE.hours} h, ${rowCount(SCOPE)} rows of 10 values`,
);
await Stage.run(async (stage) => {
  const { fromMs, questions, ...ours } = await measureTessera(stage);
  const theirs = switchFlag('alone')
    ? '--alone'
    : await measureClickHouse(stage, { fromMs, questions }).catch(async (error: unknown) => {
        if (stage.isInterrupted) throw error;
        await stage.stop();
        return String(error);
      });
  const clickHouse = typeof theirs === 'string' ? undefined : theirs;
  const data = { machine, rows: rowCount(SCOPE), questions };
  const result: HistoryResult = { ...data, ...ours, clickHouse };
  printHistory(result);
  if (typeof theirs === 'string') console.log(`left out: chdb: ${theirs}`);
  console.log(`load      ${loadText()} after the run`);
  writeResults({ history: historyJson(result) });
  if (differencesOf(result).length > 0) process.exitCode = 1;
});

/** The first time of the data, and the questions about it. */
interface History {
  readonly fromMs: number;
  readonly questions: readonly HistoryQuestion[];
}

function historyFrom(fromMs: number): History {
  return { fromMs, questions: historyQuestions(fromMs + Math.floor(SCOPE.hours / 2) * HOUR_MS) };
}

async function measureTessera(
  stage: Stage,
): Promise<History & Pick<HistoryResult, 'tessera' | 'others'>> {
  const dataDir = textFlag('data') ?? join(stage.folder, 'tessera');
  const isLoaded = existsSync(dataDir);
  const memoryLimit = textFlag('memory-limit');
  const tessera = new Tessera({
    dataDir,
    hours: SCOPE.hours,
    memoryHours: MEMORY_HOURS,
    takes: 'lines',
    flags: memoryLimit === undefined ? [] : ['--memory-limit', memoryLimit],
  });
  await stage.start(tessera);
  const history = historyFrom(isLoaded ? await firstMsIn(tessera) : FROM_MS);
  const { questions } = history;
  const unloaded: { readonly others: Answered[] } = { others: [] };
  const { others, ...loaded } = isLoaded ? unloaded : await load(tessera, questions);
  const first = await askAll(tessera, TESSERA, { questions, runs: 0 });
  // Objects are decoded when they have been asked for twice.
  await askAll(tessera, TESSERA, { questions, runs: 0 });
  await tessera.settle();
  const hotRows = await tessera.metric('tessera_memory_rows');
  if (hotRows > 0) throw new Error(`${hotRows} rows are in no object`);
  const asked = await askAll(tessera, TESSERA, { questions, runs: RUNS });
  if (switchFlag('delete')) others.push(...(await deleteSome(tessera, questions)));
  await stage.stop();
  if (isLoaded) others.push({ name: 'tessera, first answer', asked: first });
  if (switchFlag('objects')) others.push(await measureObjects(dataDir, questions));
  return { ...history, tessera: { name: 'tessera', ...loaded, asked }, others };
}

/** Asks the questions right after a DELETE, and when background work has nothing left to do. */
async function deleteSome(tessera: Tessera, questions: History['questions']): Promise<Answered[]> {
  const megabytes = (bytes: number) => `${(bytes / 1e6).toFixed(1)} MB`;
  const written = () => tessera.metric('tessera_magnetic_written_bytes_total');
  const measure = async (work: () => Promise<string>): Promise<void> => {
    const [bytes, cpu, startMs] = [await written(), tessera.cpuSeconds(), performance.now()];
    const what = await work();
    console.log(
      `delete    ${what} in ${((performance.now() - startMs) / 1000).toFixed(1)} s and ` +
        `${(tessera.cpuSeconds() - cpu).toFixed(1)} CPU-seconds; ` +
        `${megabytes((await written()) - bytes)} written`,
    );
  };
  const size = megabytes(tessera.objectBytes());
  const condition = `to_milliseconds(time) / ${SCOPE.intervalMs} % 100 = 7`;
  await measure(async () => {
    const { rows } = await tessera.askSql(`DELETE FROM bench.cpu WHERE ${condition}`);
    return `${rows[0]?.[0]} rows of a table of ${size}`;
  });
  const first = await askAll(tessera, TESSERA, { questions, runs: 0 });
  await measure(async () => {
    await tessera.advance(SETTLE_HOURS);
    return 'the background work that is left after these questions';
  });
  await askAll(tessera, TESSERA, { questions, runs: 0 });
  await tessera.settle();
  const asked = await askAll(tessera, TESSERA, { questions, runs: RUNS });
  return [
    { name: 'first after DELETE', isPartial: true, asked: first },
    { name: 'after DELETE', isPartial: true, asked },
  ];
}

async function firstMsIn(tessera: Tessera): Promise<number> {
  const { rows } = await tessera.askSql('SELECT to_milliseconds(min(time)) FROM bench.cpu');
  return Number(rows[0]?.[0]);
}

/** Loads the rows, and has background work move them into objects. */
async function load(
  tessera: Tessera,
  questions: History['questions'],
): Promise<Required<Pick<Answered, 'load'>> & { readonly others: Answered[] }> {
  const loading = switchFlag('ahead')
    ? tessera.loadAhead(SCOPE, FROM_MS)
    : tessera.load(rowsFrom(FROM_MS), IS_BY_HOST ? 1 : undefined);
  const others: Answered[] = IS_BY_HOST ? [await askWhile(loading, tessera, questions)] : [];
  const rowsPerSecond = rowCount(SCOPE) / (await loading);
  const asked = await askAll(tessera, TESSERA, { questions, runs: RUNS });
  others.push({ name: 'tessera, just loaded', asked });
  await tessera.advance(SETTLE_HOURS);
  const diskBytes = tessera.objectBytes();
  const objects = await tessera.metric('tessera_magnetic_objects');
  const written = await tessera.metric('tessera_magnetic_written_bytes_total');
  console.log(`objects   ${objects}; ${(written / diskBytes).toFixed(1)} times their size written`);
  return { load: { rowsPerSecond, diskBytes }, others };
}

/** Asks all questions again and again until the rows are loaded, and has the median of each. */
async function askWhile(
  loading: Promise<unknown>,
  tessera: Tessera,
  questions: History['questions'],
): Promise<Answered> {
  let isLoading = true;
  const end = (): void => {
    isLoading = false;
  };
  loading.then(end, end);
  // The columns exist from the first row on.
  while (isLoading && (await tessera.metric('tessera_memory_rows_written_total')) === 0) {
    await sleep(100);
  }
  const times = new Map<string, number[]>(questions.map(({ name }) => [name, []]));
  while (isLoading) {
    for (const { name, sql } of questions) {
      if (isLoading) times.get(name)?.push((await tessera.askSql(sql(TESSERA))).ms);
    }
  }
  const asked = [...times].map(
    ([name, all]) => [name, { rows: [], medianMs: median(all) }] as const,
  );
  return { name: 'tessera, while loading', isPartial: true, asked: new Map(asked) };
}

async function measureObjects(dataDir: string, questions: History['questions']): Promise<Answered> {
  const reader = await ObjectReader.open(dataDir);
  const asked = await askAll(reader, reader.dialect, { questions, runs: RUNS });
  await reader.close();
  return { name: 'duckdb on objects', asked };
}

async function measureClickHouse(stage: Stage, { fromMs, questions }: History): Promise<Answered> {
  const chdb = await EmbeddedPeer.install(stage.folder, CHDB);
  await stage.start(chdb);
  const rowsPerSecond = rowCount(SCOPE) / (await chdb.load(rowsFrom(fromMs)));
  await chdb.settle();
  const asked = await askAll(chdb, CLICKHOUSE, { questions, runs: RUNS });
  const diskBytes = await chdb.diskBytes();
  await stage.stop();
  return { name: `chdb ${chdb.version}`, load: { rowsPerSecond, diskBytes }, asked };
}

interface TakesSql {
  askSql(sql: string): Promise<{ readonly ms: number; readonly rows: Rows }>;
}

/**
 * Each question once for its answer, then for WARM_MS until its times count, and then as often as
 * wanted, and for MEASURED_MS at least. Without runs the first time counts.
 */
async function askAll(
  system: TakesSql,
  dialect: HistoryDialect,
  { questions, runs }: Pick<History, 'questions'> & { readonly runs: number },
): Promise<ReadonlyMap<string, AskedQuestion>> {
  const asked = new Map<string, AskedQuestion>();
  for (const { name, sql } of questions) {
    const text = sql(dialect);
    const { rows, ms } = await system.askSql(text);
    const ask = async (): Promise<number> => (await system.askSql(text)).ms;
    const times: number[] = [];
    if (runs > 0) {
      for (let warm = 0; warm < WARM_MS; ) warm += await ask();
      for (let spent = 0; spent < MEASURED_MS || times.length < runs; spent += times.at(-1) ?? 0) {
        times.push(await ask());
      }
    }
    asked.set(name, { rows, medianMs: runs === 0 ? ms : median(times) });
  }
  return asked;
}
