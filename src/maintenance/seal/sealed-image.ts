/**
 * Decodes an object for the object cache while its summary is computed. That costs a third as much
 * as reading it again for the first queries.
 */

import type { TableId } from '../../base/brand.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  type ObjectContents,
  type ObjectLayout,
  type ObjectReader,
  objectColumn,
  type RowSink,
} from '../../magnetic/api.ts';
import { SealedTile } from '../../memory/api.ts';
import { cachedBytes, type DecodedObject, isDecodable } from '../../operators/api.ts';

export interface DecodingSink extends RowSink {
  /** The estimated size of the decoded object. */
  readonly bytes: number;
  /** Returns the decoded object, once all rows have been added. */
  decoded(): DecodedObject;
}

interface DecodedFile {
  readonly table: TableId;
  readonly layout: ObjectLayout;
  readonly contents: ObjectContents;
  readonly bytesMax: number;
}

/** Returns undefined if the decoded object would be too large. Large columns are left out. */
export function decodingSink(
  file: ObjectReader,
  { table, layout, contents, bytesMax }: DecodedFile,
): DecodingSink | undefined {
  if (!isDecodable(contents, [])) return undefined;
  const measures = layout
    .flatMap(({ holds }) => (holds.kind === 'measure' ? holds : []))
    .filter(({ columnId: id }) => contents.columns.includes(id))
    .filter(({ columnId: id, type }) => isDecodable(contents, [{ id, type }]));
  const ids = new Set(measures.map(({ columnId }) => columnId));
  const columns = measures.map(({ columnId: id, type }) => ({ id, type }));
  const stringBytes = sumOf(measures, (held) =>
    held.type === 'varchar' ? file.uncompressedBytes(held) : 0,
  );
  const bytes = cachedBytes({ rows: contents.rows, columns }) + stringBytes;
  if (bytes > bytesMax) return undefined;
  let tile: SealedTile;
  return {
    bytes,
    begin(series) {
      tile = new SealedTile(table, columns);
      tile.begin(
        series.map(({ dimensions, measureName, rows }) => {
          const named = dimensions.map(({ id, value }) => {
            return { id, name: objectColumn({ kind: 'dimension', dimensionId: id }).name, value };
          });
          return { definition: { dimensions: named, measureName }, rows };
        }),
      );
    },
    add(column, values) {
      const rows = { from: 0, until: values.rows };
      if (column.kind !== 'measure') {
        tile.fill(column.kind === 'time' ? 'time' : 'version', values, rows);
      } else if (ids.has(column.columnId)) tile.fill(column.columnId, values, rows);
    },
    decoded: () => ({ image: tile.image(), columns }),
  };
}
