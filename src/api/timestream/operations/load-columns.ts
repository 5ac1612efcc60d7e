/**
 * LoadColumns: writes typed rows, which are sent as one or more binary column batches
 * (load-batches.ts, codecs/columns/column-format.ts). Imports use it.
 */
import { ColumnLoads } from '../../../jobs/api.ts';
import type { Handler, Needs } from '../operation.ts';
import { readRequest, text } from '../shapes/shape.ts';
import { BATCH_HEADER, loadBatches } from './load-batches.ts';

const HEADER = { ...BATCH_HEADER, Origin: text({ min: 1, max: 4096 }), Positions: text() };

export function loadColumns(deps: Needs<'catalog' | 'ingest'>): Handler {
  const loads = new ColumnLoads(deps.ingest);
  return loadBatches(deps, {
    position: 'Row',
    readHeader: (line) => readRequest(line, HEADER),
    load: ({ Origin, Positions = '' }, batch) =>
      loads.load({ ...batch, ...(Origin && { origin: { Origin, Positions } }) }, batch.target()),
  });
}
