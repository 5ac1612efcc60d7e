/**
 * LoadColumns: writes typed rows, which are sent as one or more binary column batches
 * (load-batches.ts, codecs/columns/column-format.ts). Imports use it.
 */
import { ColumnLoads } from '../../../jobs/api.ts';
import type { Handler, Needs } from '../operation.ts';
import { flag, integer, readRequest, text } from '../shapes/shape.ts';
import { BATCH_HEADER, type LoadDeps, loadBatches } from './load-batches.ts';

const HEADER = {
  ...BATCH_HEADER,
  Origin: text({ min: 1, max: 4096 }),
  Positions: text(),
  Source: text({ max: 4200 }),
  IsKnown: flag,
  Stream: text({ min: 1, max: 64, pattern: '\\w+' }),
  Sequence: integer({ min: 0, max: Number.MAX_SAFE_INTEGER }),
  Received: integer({ min: 0, max: Number.MAX_SAFE_INTEGER }),
  IsLast: flag,
};

export function loadColumns(deps: LoadDeps & Partial<Needs<'loadStreams'>>): Handler {
  const loads = new ColumnLoads(deps.ingest);
  return loadBatches(deps, {
    position: 'Row',
    readHeader: (line) => readRequest(line, HEADER),
    load: ({ Origin, Positions = '', Source, IsKnown, ...header }, batch) => {
      const origin = Origin === undefined ? undefined : { Origin, Positions, Source, IsKnown };
      const { Stream: stream, Sequence: sequence = 0, Received: received = 0 } = header;
      if (stream === undefined || deps.loadStreams === undefined)
        return loads.load({ ...batch, origin }, batch.target());
      const part = { ...batch, origin, stream, sequence, received, isLast: header.IsLast === true };
      return deps.loadStreams.take(part, batch.target());
    },
  });
}
