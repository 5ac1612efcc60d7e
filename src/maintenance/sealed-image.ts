/**
 * Decodes an object for the object cache while its summary is computed. That costs a third as much
 * as reading it again for the first queries.
 */
import { assertDefined } from '../base/assert.ts';
import {
  type ColumnContent,
  type ObjectContents,
  objectColumn,
  type RowSink,
} from '../magnetic/api.ts';
import { type SealedColumn, SealedTile } from '../memory/api.ts';
import { cachedBytes, type DecodedObject } from '../scan/api.ts';
import type { SealJob } from './seal-protocol.ts';

export interface DecodingSink extends RowSink {
  /** Returns the decoded object, once all rows have been added. */
  decoded(): DecodedObject;
}

/** Returns undefined if no decoded object was requested, or if it would be too large. */
export function decodingSink(
  { decoded, layout }: Pick<SealJob, 'decoded' | 'layout'>,
  { rows, dimensions, columns }: ObjectContents,
): DecodingSink | undefined {
  const measures = layout.flatMap(({ holds }) =>
    holds.kind === 'measure' && columns.includes(holds.columnId) ? holds : [],
  );
  const definitions = measures.map(({ columnId: id, type }) => ({ id, type }));
  if (decoded === undefined || cachedBytes({ rows, columns: definitions }) > decoded.bytesMax) {
    return undefined;
  }
  const tile = new SealedTile(decoded.table, definitions);
  const held: readonly ColumnContent[] = [{ kind: 'time' }, { kind: 'version' }, ...measures];
  const filled: readonly SealedColumn[] = ['time', 'version', ...definitions.map(({ id }) => id)];
  return {
    columns: held,
    begin(series) {
      tile.begin(
        series.map((row) => ({
          definition: {
            dimensions: dimensions.flatMap((id, at) => {
              const { name } = objectColumn({ kind: 'dimension', dimensionId: id });
              return row[at] === null ? [] : [{ id, name, value: String(row[at]) }];
            }),
            measureName: String(row[dimensions.length]),
          },
          rows: Number(row[dimensions.length + 1]),
        })),
      );
    },
    add(until, vectors) {
      for (const [at, column] of filled.entries()) {
        tile.fill(column, assertDefined(vectors[at], 'a vector'), { from: 0, until });
      }
    },
    decoded: () => ({ image: tile.image(), columns: definitions }),
  };
}
