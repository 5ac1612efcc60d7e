/** Finds the series of a selection that have samples, without holding any of them. */
import type { ObjectSplit } from '../../operators/api.ts';
import type { Labels } from '../labels.ts';
import { Samples } from '../samples.ts';
import { givenSeries } from './given-series.ts';
import { readPieces } from './pieces.ts';
import { ScannedSeries, type TaskRun } from './scanned-series.ts';

export interface KeysVisitor {
  /** Whether no further series can change the result. */
  readonly isComplete?: boolean;
  /** These spare the work for series that would add nothing. */
  wantsMeasure?(name: string): boolean;
  wants(labels: Labels): boolean;
  /** A series may be visited several times. */
  visit(labels: Labels): void;
}

export async function visitKeys(
  run: TaskRun,
  selection: number,
  visitor: KeysVisitor,
): Promise<void> {
  const visit = (labels: Labels) => visitor.visit(labels);
  const own = run.task.selections[selection]!;
  for (const { labels } of givenSeries(own, own.given ?? own.added)) visit(labels);
  for (const scan of ScannedSeries.allOf(run, selection)) {
    scan.wantsMeasure = (name) => visitor.wantsMeasure?.(name) ?? true;
    await scan.inMemory(visit);
    for (const split of scan.files) {
      if (visitor.isComplete) return;
      if (split.kind === 'object') await visitObject(scan, split, visitor);
      else await scan.inOverlap(split, (tiles) => scan.inTiles(tiles, visit));
    }
  }
}

async function visitObject(scan: ScannedSeries, split: ObjectSplit, visitor: KeysVisitor) {
  const samples = new Samples();
  const entries = await scan.locate(split, (labels) =>
    visitor.wants(labels) ? labels : undefined,
  );
  await scan.read(split, entries, (labels, piece) => {
    if (!visitor.wants(labels)) return;
    readPieces([piece], samples, 2);
    if (samples.count > 0) visitor.visit(labels);
  });
}
