/**
 * `tessera import --dry-run`: builds all records without sending them, prints the first few as JSON
 * on stdout, and reports the rows that would be rejected.
 *
 *   batch ─► the server's own decoder and rules ─► conflicts with stored and earlier rows
 */

import { ServiceError } from '../../base/errors.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import { ColumnReader, recordsOf } from '../../codecs/columns/api.ts';
import { type BatchSource, importBatches, type RejectedRow } from '../../import/send/api.ts';
import { RecordChecker } from '../../ingest/api.ts';
import { ColumnLoads } from '../../jobs/api.ts';
import { EXIT } from '../exit.ts';
import { writeOut } from '../write-out.ts';
import { type DryRunTarget, entryOf, readStoredRows } from './dry-run-target.ts';
import type { InputFiles } from './input-files.ts';
import { rowsText } from './progress.ts';
import { printErrors } from './rejected-rows.ts';
import { type ComparedRow, SeenRows } from './seen-rows.ts';
import { SINGLE_MEASURE } from './target-table.ts';

type BuiltRecord = Awaited<ReturnType<typeof recordsOf>>[number];

const PRINTED_MAX = 5;
const CONFLICT = 'Another row has the same time, dimensions and measure name, but other values.';

export async function dryRun(
  inputs: InputFiles,
  plan: BatchSource,
  target: DryRunTarget,
): Promise<number> {
  const [seen, stored] = [new SeenRows(), new SeenRows()];
  const addStored = (row: ComparedRow): void => {
    stored.add(row);
    if (target.version === 1) seen.add(row);
  };
  const { kind } = target;
  const outcomeOf = (record: BuiltRecord, row: ComparedRow) =>
    kind.appendsRow({ hasDimensions: record.Dimensions.length > 0 }) ? 'new' : seen.add(row);
  const times =
    !kind.keepsEqualRows && target.shape?.measures.length && (await timeRangeOf(inputs, plan));
  const hasAllStored = !times || (await readStoredRows(target, times, addStored));
  const check = ruleCheckOf(target);
  const errors: RejectedRow[] = [];
  const counts = { new: 0, equal: 0, conflict: 0, invalid: 0, empty: 0, stored: 0 };
  for await (const batch of importBatches(inputs, plan)) {
    errors.push(...batch.faults.slice(0, PRINTED_MAX - errors.length));
    counts.invalid += batch.faults.length;
    counts.empty += batch.empty;
    for (const { bytes, ids } of batch.columns) {
      const reasonOf = await check(bytes);
      for (const [row, record] of (await recordsOf(bytes)).entries()) {
        const reason = reasonOf(row);
        const compared = comparedRowOf(record);
        const outcome = reason === undefined ? outcomeOf(record, compared) : 'invalid';
        counts[outcome] += 1;
        if (outcome === 'new' || outcome === 'equal') {
          if (stored.hasKeyOf(compared)) counts.stored += 1;
          if (counts.new + counts.equal <= PRINTED_MAX)
            await writeOut(`${JSON.stringify(record)}\n`);
        } else if (errors.length < PRINTED_MAX) {
          errors.push({ source: batch.sourceOf(ids[row] ?? 0), reason: reason ?? CONFLICT });
        }
      }
    }
  }
  const notes = [
    `${rowsText(counts.new + counts.equal)} would be sent; nothing was written.`,
    counts.equal > 0 && `${rowsText(counts.equal)} of them would repeat others, and add nothing.`,
    counts.equal + counts.conflict > counts.stored &&
      plan.mapping?.time !== undefined &&
      'To keep all rows, use --append-only.',
    counts.stored > 0 && versionNote(counts.stored, target),
    counts.empty > 0 && `${rowsText(counts.empty)} without values left out.`,
    (seen.isIncomplete || !hasAllStored) &&
      'There are too many rows to compare them all, so the import may find further conflicts.',
  ];
  for (const note of notes) if (note) process.stderr.write(`${note}\n`);
  printErrors(errors, counts.conflict + counts.invalid);
  return errors.length === 0 ? EXIT.ok : EXIT.failed;
}

/** No query shows the versions of rows. */
function versionNote(rows: number, { version }: DryRunTarget): string {
  const tie = version > 1 ? ', or the same version and other values' : '';
  return (
    `${rowsText(rows)} of them would meet stored rows, whose versions a dry run cannot see. The ` +
    `import rejects a row if the stored one has a version above ${version}${tie}.`
  );
}

/** Returns a function that finds out why the table would reject each row of a column batch. */
function ruleCheckOf(target: DryRunTarget) {
  const table = entryOf(target);
  const loads = new ColumnLoads(new RecordChecker(table, target.nowMs));
  const destination = {
    accountId: '',
    database: table.database,
    table,
    fencingTokens: '',
    origin: '',
    isKnownOrigin: false,
  };
  return async (bytes: Uint8Array): Promise<(row: number) => string | undefined> => {
    try {
      const { rejected } = await loads.load(
        { bytes, version: 1n, load: '', rejectedMax: Infinity },
        destination,
      );
      const reasons = new Map(rejected.map(({ position, reason }) => [position, reason]));
      return (row) => reasons.get(row);
    } catch (error) {
      if (error instanceof ServiceError) return () => error.message;
      throw error;
    }
  };
}

async function timeRangeOf(
  inputs: InputFiles,
  plan: BatchSource,
): Promise<readonly [bigint, bigint] | undefined> {
  let range: readonly [bigint, bigint] | undefined;
  for await (const { columns } of importBatches(inputs, plan)) {
    for (const { bytes } of columns) {
      const { view, timesAt, rows } = await ColumnReader.open(bytes);
      for (let row = 0; row < rows; row++) {
        const time = view.getBigInt64(timesAt + 8 * row, true);
        range = range ? [smaller(range[0], time), larger(range[1], time)] : [time, time];
      }
    }
  }
  return range;
}

function comparedRowOf(record: BuiltRecord): ComparedRow {
  const {
    Dimensions,
    MeasureName,
    Time,
    MeasureValue: Value = '',
    MeasureValueType: Type,
  } = record;
  const values = record.MeasureValues ?? [
    { Name: SINGLE_MEASURE + Type.toLowerCase(), Value, Type },
  ];
  return {
    key: [
      ['measure_name', MeasureName],
      ['time', Time],
      ...Dimensions.map((each) => [each.Name, each.Value] as const),
    ],
    values: values.map((each) => [
      each.Name,
      each.Type === 'DOUBLE' ? String(Number(each.Value)) : each.Value,
    ]),
  };
}
