/** Applies operations to the batch load tasks of the catalog. */
import { assertDefined, assertNever } from '../../base/assert.ts';
import type { PersistentMap } from '../../base/collections/persistent-map.ts';
import type { BatchLoadOperation } from '../operations.ts';
import {
  type BatchLoadEntry,
  isFinished,
  type LoadError,
  type LoadProgress,
} from './batch-load.ts';

/** Batch load tasks by id. */
export type BatchLoads = PersistentMap<string, BatchLoadEntry>;

const NO_PROGRESS: LoadProgress = {
  recordsProcessed: 0,
  recordsIngested: 0,
  parseFailures: 0,
  recordIngestionFailures: 0,
  fileFailures: 0,
  bytesMetered: 0,
};

export function foldBatchLoads(loads: BatchLoads, operation: BatchLoadOperation): BatchLoads {
  const { id } = operation;
  switch (operation.kind) {
    case 'batch-load-created': {
      const { definition, model, clientToken, creator, forgotten, atMs } = operation;
      const kept = forgotten.reduce((left, each) => left.without(each), loads);
      return kept.with(id, {
        id,
        definition,
        model,
        createdMs: atMs,
        updatedMs: atMs,
        status: 'CREATED',
        ...(clientToken !== undefined && { clientToken }),
        ...(creator !== undefined && { creator }),
        progress: NO_PROGRESS,
        faults: [],
      });
    }
    case 'batch-load-moved': {
      const { message: _, resumableUntilMs: __, files, ...entry } = batchLoadOf(loads, id);
      const { step, atMs } = operation;
      const errors = isFinished(step) ? [] : mergeLoadErrors(entry.faults, step.faults);
      const kept = files !== undefined && !isFinished(step) && { files };
      return loads.with(id, { ...entry, ...kept, ...step, faults: errors, updatedMs: atMs });
    }
    case 'batch-load-forgotten':
      return loads.without(id);
    default:
      return assertNever(operation, 'record of a batch load');
  }
}

export function batchLoadOf(loads: BatchLoads, id: string): BatchLoadEntry {
  return assertDefined(loads.get(id), `batch load task ${id}`);
}

/** Merges two error lists, combining the line ranges of errors with the same file and reason. */
export function mergeLoadErrors(
  earlier: readonly LoadError[],
  later: readonly LoadError[],
): readonly LoadError[] {
  if (later.length === 0) return earlier;
  const errors = new Map(earlier.map((error) => [keyOf(error), error]));
  for (const error of later) {
    const before = errors.get(keyOf(error));
    const lines = before === undefined ? error.lines : mergeLineRanges(before.lines, error.lines);
    errors.set(keyOf(error), { ...error, lines });
  }
  return [...errors.values()];
}

function keyOf({ file = '', reason }: LoadError): string {
  return `${reason}\n${file}`;
}

type Lines = LoadError['lines'];

/** Merges overlapping and adjacent line ranges. */
export function mergeLineRanges(...parts: readonly Lines[]): Lines {
  const ranges: [number, number][] = [];
  for (const [first, last] of parts.flat().sort((a, b) => a[0] - b[0])) {
    const before = ranges.at(-1);
    if (before !== undefined && first <= before[1] + 1) before[1] = Math.max(before[1], last);
    else ranges.push([first, last]);
  }
  return ranges;
}
