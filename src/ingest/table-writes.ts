/**
 * Per-table state that ingest caches between requests: column types, tile routes, and the count of
 * rejected records. The memos of dimensions and measures refer to it.
 */

import { assertDefined } from '../base/assert.ts';
import type { TableId } from '../base/brand.ts';
import { LOAD_COLUMN_ID } from '../base/load-column.ts';
import type { StoredType } from '../base/types.ts';
import { ATTRIBUTE_COLUMN_FIRST, SCALAR_TYPES, type TableSchema } from '../catalog/api.ts';
import type { ColumnTypes } from '../memory/api.ts';
import type { TileIndex } from '../tiles/api.ts';
import { TileRoutes } from './tile-routes.ts';

interface DimensionIds {
  readonly schema: TableSchema;
  readonly names: readonly string[];
  readonly ids: readonly number[];
}

export class TableWrites {
  readonly table: TableId;
  #isOutdated = false;
  #schema: TableSchema | undefined;
  #columnTypes: ColumnTypes | undefined;
  #tiles: TileIndex | undefined;
  #routes: TileRoutes | undefined;
  /** Ids for the most recently used list of names, which similar series share. */
  #ids: DimensionIds | undefined;

  constructor(table: TableId) {
    this.table = table;
  }

  /** Whether columns have been renamed, so that cached names may refer to other columns. */
  get isOutdated(): boolean {
    return this.#isOutdated;
  }

  /** Returns a replacement with empty caches, and marks this object as outdated. */
  renewed(): TableWrites {
    this.#isOutdated = true;
    return new TableWrites(this.table);
  }

  columnTypes(schema: TableSchema): ColumnTypes {
    if (this.#columnTypes === undefined || this.#schema !== schema) {
      this.#schema = schema;
      this.#columnTypes = (columnId) => typeOfColumn(schema, columnId);
    }
    return this.#columnTypes;
  }

  /** Ids of the names, all of which the schema has to contain. */
  dimensionIds(schema: TableSchema, names: readonly string[]): readonly number[] {
    if (this.#ids?.names !== names || this.#ids.schema !== schema) {
      const ids = names.map((name) => assertDefined(schema.dimensionId(name), `dimension ${name}`));
      this.#ids = { schema, names, ids };
    }
    return this.#ids.ids;
  }

  routes(tiles: TileIndex): TileRoutes {
    if (this.#routes === undefined || this.#tiles !== tiles) {
      this.#tiles = tiles;
      this.#routes = new TileRoutes(this.table, tiles);
    }
    return this.#routes;
  }
}

function typeOfColumn(schema: TableSchema, columnId: number): StoredType {
  if (columnId === LOAD_COLUMN_ID) return 'varchar';
  if (columnId < ATTRIBUTE_COLUMN_FIRST)
    return assertDefined(SCALAR_TYPES[columnId], 'scalar column');
  return assertDefined(schema.attributes[columnId - ATTRIBUTE_COLUMN_FIRST], 'attribute').type;
}
