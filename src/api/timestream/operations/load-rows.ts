/**
 * LoadRows: a batch load whose rows are sent inline as CSV, in one or more batches
 * (load-batches.ts):
 *
 *   {"TargetDatabaseName":…,"TargetTableName":…,"Columns":[…],"DataModel":{…},"Bytes":28}⏎
 *   1797580800000,a,0.5⏎ …                        `Bytes` bytes of CSV without a header
 */
import { validation } from '../../../base/errors.ts';
import type { CsvConfiguration, LoadModel } from '../../../catalog/api.ts';
import { RowLoads } from '../../../jobs/api.ts';
import type { Handler } from '../operation.ts';
import { CSV, csvError, MODEL } from '../shapes/batch-load.ts';
import { flag, list, readRequest, required, structure, text } from '../shapes/shape.ts';
import { keptForm } from '../shapes/stored-form.ts';
import { BATCH_HEADER, type LoadDeps, loadBatches } from './load-batches.ts';

const HEADER = {
  ...BATCH_HEADER,
  Columns: required(list(text(), { min: 1 })),
  DataModel: required(structure(MODEL)),
  CsvConfiguration: CSV,
  /** Whether `""` is an empty dimension, and not a missing one. */
  HasEmptyTexts: flag,
};

export function loadRows(deps: LoadDeps): Handler {
  const loads = new RowLoads(deps.ingest);
  return loadBatches(deps, {
    position: 'Line',
    readHeader: (line) => readRequest(line, HEADER),
    load(header, { bytes: rows, version, load, rejectedMax, target }) {
      const csv = keptForm<CsvConfiguration>(header.CsvConfiguration ?? {});
      const error = csvError(csv);
      if (error !== undefined) throw validation(error);
      const model = keptForm<LoadModel>(header.DataModel);
      const { Columns: columns, HasEmptyTexts: hasEmptyTexts = false } = header;
      const given = { rows, columns, model, csv, version, hasEmptyTexts, load, rejectedMax };
      return loads.load(given, target());
    },
  });
}
