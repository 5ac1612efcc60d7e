/** Runs a task in a query worker. Its functions throw EvaluationError and RunFailure. */
import { deserialize, serialize } from 'node:v8';
import { assert } from '../base/assert.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import type { ScanSource } from '../engine/api.ts';
import { movable } from '../host/threads/thread-messages.ts';
import { blocksOf, type Scan } from '../operators/api.ts';
import type { ReadingThread, RunContext } from '../scan/api.ts';
import { Budget } from './budget.ts';
import { divisibleIn } from './divisible.ts';
import { EvaluationError } from './errors.ts';
import { accumulated } from './evaluate/aggregations.ts';
import { Annotations } from './evaluate/annotations.ts';
import { evaluate, resultOf } from './evaluate/evaluate.ts';
import { Evaluation, type GroupState, type QueryContext } from './evaluate/evaluation.ts';
import type { Identity } from './evaluate/series.ts';
import type { Selection } from './evaluate/steps.ts';
import { downsampledFunction } from './functions/downsampled-functions.ts';
import type { Expression } from './parse/ast.ts';
import { seriesCounts, tsdbStatus } from './results/cardinality.ts';
import { downsampled } from './results/downsample.ts';
import { listItems } from './results/listings.ts';
import { queryJson, TRUNCATED } from './results/query-json.ts';
import { readResponse } from './results/remote-read.ts';
import { ResultRows } from './results/result-rows.ts';
import type { TaskRun } from './storage/scanned-series.ts';
import { readSeries } from './storage/series-reader.ts';
import type { MetricsTask, PartialTask, PromqlQuery } from './task.ts';

/** Resolves with the pieces of the body of an HTTP response. */
export async function responseOf(
  task: MetricsTask,
  thread: ReadingThread,
  reading: RunContext,
): Promise<readonly Uint8Array[]> {
  const { output, limit = Infinity, warnings } = task;
  const run = runOf(task, thread, reading);
  if (output.kind === 'remote-read') return [await readResponse(run, output.acceptsThinned)];
  if (output.kind === 'downsample') return [serialize(await downsampled(run, output.binMs))];
  if (output.kind === 'cardinality')
    return success([Buffer.from(JSON.stringify(await tsdbStatus(run)))], { warnings });
  if (output.kind === 'query') {
    const evaluation = evaluationOf(run, output);
    const data = await queryJson(output.root, evaluation, limit);
    const { warning, info } = evaluation.query.annotations;
    return success(data, { warnings: [...warnings, ...warning], infos: [...info] });
  }
  const items = await listItems(run, output);
  const data = [Buffer.from(`[${items.slice(0, limit)}]`)];
  return success(data, { warnings: items.length > limit ? [...warnings, TRUNCATED] : warnings });
}

export async function resultRowsOf(
  task: MetricsTask,
  thread: ReadingThread,
  reading: RunContext,
): Promise<ScanSource> {
  const { output, rows } = task;
  assert(rows !== undefined, 'a shape of rows');
  const run = runOf(task, thread, reading);
  if (output.kind !== 'query') {
    const { toMs } = task.selections[0]!;
    return new ResultRows(await seriesCounts(run), { startMs: toMs, endMs: toMs, stepMs: 0 }, rows);
  }
  const evaluation = evaluationOf(run, output);
  const series = await resultOf(output.root, evaluation);
  const { estimated } = evaluation.query.annotations;
  if (estimated !== undefined) throw estimateError(estimated);
  return new ResultRows(series, output.steps, rows);
}

/** The rows of SQL cannot say that they are estimates, and may be stored or sent on. */
function estimateError({ windows, binMs }: Selection): EvaluationError {
  const { name } = windows!;
  const { needs } = downsampledFunction(name);
  const interval = formatInterval(binMs!);
  const aligned = needs === 'end' ? 'the times and the step' : 'the times, the step and the ranges';
  const remedy =
    needs === 'end' || needs === 'edges'
      ? `Make ${aligned} multiples of ${interval}, as in bin(ago(90d), ${interval}), which is exact ` +
        'unless an interval has NaN or backfilled samples. Otherwise read'
      : `${name}() needs them one by one, so read`;
  return new EvaluationError(
    `promql() cannot give an exact result, because raw samples have expired. ${remedy} only ` +
      "times that the table still has, or use Prometheus's HTTP API, which gives an estimate.",
  );
}

/** The interval of a view is a whole number of seconds. */
function formatInterval(ms: number): string {
  if (ms % 3_600_000 === 0) return `${ms / 3_600_000}h`;
  return ms % 60_000 === 0 ? `${ms / 60_000}m` : `${ms / 1000}s`;
}

// @format promql-states
interface EncodedStates {
  /** Each has the number of arrays in its state. */
  readonly groups: readonly (Identity & { readonly arrays: number })[];
  /** The arrays of all groups, one after the other. Thousands of small ones would be slow to send. */
  readonly values: Float64Array;
  readonly warnings: readonly string[];
  readonly infos: readonly string[];
}

/** Runs the task of a subplan. Resolves with its series, or the states of its groups, encoded. */
export async function statesOf(
  sent: unknown,
  inputs: readonly Scan[],
  thread: ReadingThread,
  reading: RunContext,
): Promise<Uint8Array> {
  const partial = sent as PartialTask;
  const scans = partial.scans.map((scan, at) => ({ ...scan, input: inputs[at]! }));
  const ofSelector = (_: unknown, id: number) => scans.filter(({ selector }) => selector === id);
  const task = { ...partial, scans: partial.selections.map(ofSelector) };
  const evaluation = evaluationOf(runOf(task, thread, reading), task.output);
  const groups = await groupsOf(task.output.root, evaluation);
  const arrays = groups.flatMap(({ state }) => state);
  const values = new Float64Array(arrays.length * evaluation.count);
  for (const [at, array] of arrays.entries()) values.set(array, at * evaluation.count);
  const states: EncodedStates = {
    groups: groups.map(({ labels, dropsName, state }) => {
      return { labels, dropsName, arrays: state.length };
    }),
    values,
    warnings: [...evaluation.query.annotations.warning],
    infos: [...evaluation.query.annotations.info],
  };
  return movable(serialize(states));
}

async function groupsOf(root: Expression, evaluation: Evaluation): Promise<readonly GroupState[]> {
  if (root.kind === 'aggregation') {
    const groups = await accumulated(root, evaluation);
    return [...groups].map((group) => ({ ...group, state: group.state.state() }));
  }
  const all = await evaluation.all(root);
  return all.map(({ labels, dropsName, values }) => ({ labels, dropsName, state: [values] }));
}

function decodedGroups({ groups, values }: EncodedStates): readonly GroupState[] {
  const steps = values.length / sumOf(groups, ({ arrays }) => arrays);
  let taken = 0;
  const next = () => values.subarray(taken * steps, ++taken * steps);
  return groups.map(({ labels, dropsName, arrays }) => {
    return { labels, dropsName, state: Array.from({ length: arrays }, next) };
  });
}

/** Decodes what the subplans of a query have returned, and adds their warnings to its own. */
function receivedBy({ scans }: MetricsTask, { root }: PromqlQuery, { warning, info }: Annotations) {
  const entries = divisibleIn(root).flatMap(({ selectors, node }) => {
    const blocks = scans[selectors[0]!]!.flatMap(({ input }) => blocksOf(input));
    const all = blocks.map((block) => deserialize(block) as EncodedStates);
    for (const text of all.flatMap(({ warnings }) => warnings)) warning.add(text);
    for (const text of all.flatMap(({ infos }) => infos)) info.add(text);
    return all.length === 0 ? [] : [[node, all.flatMap(decodedGroups)] as const];
  });
  return new Map(entries);
}

function runOf(task: MetricsTask, thread: ReadingThread, reading: RunContext): TaskRun {
  return { task, thread, reading, budget: new Budget(task.bytesMax, () => reading.turn()) };
}

function evaluationOf(run: TaskRun, output: PromqlQuery): Evaluation {
  const { text, steps, lookbackMs } = output;
  const annotations = new Annotations(text);
  const query: QueryContext = {
    budget: run.budget,
    annotations,
    received: receivedBy(run.task, output, annotations),
    lookbackMs,
    selections: run.task.selections,
    select: (selector, user) => readSeries(run, selector, user),
    evaluate,
  };
  return new Evaluation(query, steps);
}

function success(data: readonly Uint8Array[], notes: Record<string, readonly string[]>) {
  const members = Object.entries(notes).map(([name, texts]) =>
    texts.length === 0 ? '' : `,"${name}":${JSON.stringify(texts)}`,
  );
  return [Buffer.from('{"status":"success","data":'), ...data, Buffer.from(`${members.join('')}}`)];
}
