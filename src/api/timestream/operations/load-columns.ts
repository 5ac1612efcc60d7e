/**
 * LoadColumns: writes typed rows, which are sent as one or more binary column batches
 * (load-batches.ts, codecs/columns/column-format.ts). Imports use it.
 */
import { ColumnLoads } from '../../../jobs/api.ts';
import type { Handler } from '../operation.ts';
import { flag, readRequest, text } from '../shapes/shape.ts';
import { BATCH_HEADER, type LoadDeps, loadBatches } from './load-batches.ts';

const HEADER = {
  ...BATCH_HEADER,
  Origin: text({ min: 1, max: 4096 }),
  Positions: text(),
  Source: text({ max: 4200 }),
  IsKnown: flag,
};

export function loadColumns(deps: LoadDeps): Handler {
  const loads = new ColumnLoads(deps.ingest);
  return loadBatches(deps, {
    position: 'Row',
    readHeader: (line) => readRequest(line, HEADER),
    load: ({ Origin, Positions = '', Source, IsKnown }, batch) => {
      const origin = Origin === undefined ? undefined : { Origin, Positions, Source, IsKnown };
      return loads.load({ ...batch, origin }, batch.target());
    },
  });
}
