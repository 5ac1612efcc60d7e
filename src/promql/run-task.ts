/** Runs a task in a query worker. Its functions throw EvaluationError and RunFailure. */
import { assert } from '../base/assert.ts';
import type { ScanSource } from '../engine/api.ts';
import type { ReadingThread, RunContext } from '../scan/api.ts';
import { Budget } from './budget.ts';
import { Annotations } from './evaluate/annotations.ts';
import { evaluate, resultOf } from './evaluate/evaluate.ts';
import { Evaluation, type QueryContext } from './evaluate/evaluation.ts';
import { listItems } from './results/listings.ts';
import { queryJson, TRUNCATED } from './results/query-json.ts';
import { readResponse } from './results/remote-read.ts';
import { ResultRows } from './results/result-rows.ts';
import { readSeries, type TaskRun } from './storage/series-reader.ts';
import type { MetricsTask, PromqlQuery } from './task.ts';

/** Resolves with the pieces of the body of an HTTP response. */
export async function responseOf(
  task: MetricsTask,
  thread: ReadingThread,
  reading: RunContext,
): Promise<readonly Uint8Array[]> {
  const { output, limit = Infinity, warnings } = task;
  const run = runOf(task, thread, reading);
  if (output.kind === 'remote-read') return [await readResponse(run)];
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
  assert(output.kind === 'query' && rows !== undefined, 'only a query has rows');
  const series = await resultOf(output.root, evaluationOf(runOf(task, thread, reading), output));
  return new ResultRows(series, output.steps, rows);
}

function runOf(task: MetricsTask, thread: ReadingThread, reading: RunContext): TaskRun {
  return { task, thread, reading, budget: new Budget(task.bytesMax, () => reading.turn()) };
}

function evaluationOf(run: TaskRun, { text, steps, lookbackMs }: PromqlQuery): Evaluation {
  const query: QueryContext = {
    budget: run.budget,
    annotations: new Annotations(text),
    lookbackMs,
    select: (selector, use) => readSeries(run, selector, use),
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
