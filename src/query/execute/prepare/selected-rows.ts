/**
 * Writes the SQL that finds the rows in one object that a statement changes:
 *
 *     COPY (SELECT c9 FROM (SELECT time AS c1, …, file_row_number AS c9 FROM read_parquet(…))
 *           WHERE c1 < …)  TO 'file that names rows'
 *
 * The condition is lowered as in a SELECT. So the statement takes exactly the rows that a SELECT
 * with the same condition shows. For UPDATE the file has their new values, too.
 */

import { assert, known } from '../../../base/assert.ts';
import { FastPaths } from '../../../base/fast-paths.ts';
import { MEASURE_VALUE_BYTES_MAX } from '../../../base/limits/write.ts';
import { REPLACED_COLUMN_ID } from '../../../base/load-column.ts';
import type { TableEntry } from '../../../catalog/api.ts';
import {
  type Held,
  objectColumn,
  objectsRelation,
  positionsStatement,
  type ReadableObject,
} from '../../../magnetic/api.ts';
import type { SnapshotRequest } from '../../../memory/api.ts';
import type { AnalysedChange, TableRef } from '../../analyse/api.ts';
import { lowerQuery } from '../../lower/api.ts';
import { columnName, type PlanContext, planQuery } from '../../plan/api.ts';
import type { CatalogLookup } from './catalog-lookup.ts';
import { ScannedTable } from './scanned-table.ts';
import { heldBy } from './table-relation.ts';

/** An object whose file is at hand. */
export interface FileOfRows extends ReadableObject {
  /** Ids of the dimensions that its rows have. */
  readonly dimensions: readonly number[];
}

export interface SelectedRows {
  readonly kind: AnalysedChange['kind'];
  /** The table as the statement names it. */
  readonly name: TableRef;
  readonly table: TableEntry;
  /** Whether a DELETE also removes its rows from all files, and those that were deleted before. */
  readonly isPermanent: boolean;
  /** All rows that the statement is about satisfy this. */
  readonly request: SnapshotRequest;
  /** Whether the statement is about rows that loads have replaced, which its condition says. */
  readonly namesReplaced: boolean;
  /** Ids of the measure columns that it changes. */
  readonly changed: readonly number[];
  /**
   * Returns SQL that writes a file which names the rows, and answers with their number. Rows that
   * one of the other objects has as well are left out. A DELETE also names the rows of the object's
   * deletion list.
   */
  sqlFor(object: FileOfRows, file: string, others?: readonly FileOfRows[]): string;
}

const BIGINT = { kind: 'bigint' } as const;

export function selectedRows(
  change: AnalysedChange,
  lookup: CatalogLookup,
  { nowNanos, fastPaths }: PlanContext,
): SelectedRows {
  const { kind, table: name, values, isPermanent } = change;
  const position = { id: change.lastColumn + 1, type: BIGINT };
  const columns = values.map(({ column }) => ({
    name: '',
    type: column.type,
    column,
    aliased: false,
  }));
  const query = { relation: change.rows, columns, parameters: [], lastColumn: position.id };
  // SQL has to read the rows, as only it knows their positions in the file.
  const context = { nowNanos, fastPaths: new FastPaths([...fastPaths.disabled, 'kernels']) };
  const plan = planQuery({ kind: 'query', ...query }, context);
  const sql = lowerQuery({ ...plan, outputs: [position, ...plan.outputs] }, context);
  const scanned = new ScannedTable(known(plan.scans[0], 'a scan'), lookup, nowNanos);
  const { table, request } = scanned;
  const held = scanned.columns.map(({ source }) => heldBy(source));
  const items = scanned.columns.map((column, at) => {
    return `${objectColumn(held[at]!).name} AS ${column.name}`;
  });
  items.push(`position AS ${columnName(position.id)}`);
  const changed = values.map(({ measure }) => {
    const source = scanned.sourceOf(measure);
    assert(source.kind === 'measure', 'an UPDATE sets measures');
    return source.columnId;
  });
  return {
    ...{ kind, name, table, request, changed, isPermanent },
    namesReplaced: scanned.measures.some(({ id }) => id === REPLACED_COLUMN_ID),
    sqlFor(object, file, others = []) {
      const read = {
        objects: [object],
        columns: held,
        where: request,
        hasPositions: true,
      } as const;
      const stored = known(objectsRelation(read), 'a relation');
      const relation = `(SELECT ${items.join(', ')} FROM (${stored}))`;
      const select = checked(
        sql.replace(/tile_scan\(\d+\)/, () => relation),
        values.map(({ column }) => column.type.kind),
      );
      const left = others.length === 0 ? select : withoutRowsOf(others, object, select);
      const list = kind === 'delete' && object.base ? object.path : undefined;
      return positionsStatement(left, { path: file, changed }, list);
    },
  };
}

/** Refuses values that a record could not have. */
function checked(select: string, types: readonly string[]): string {
  if (!types.includes('varchar')) return select;
  const names = types.map((_, at) => `v${at}`);
  const tooLong = `A varchar value has at most ${MEASURE_VALUE_BYTES_MAX} bytes`;
  const items = names.map((name, at) =>
    types[at] === 'varchar'
      ? `CASE WHEN strlen(${name}) > ${MEASURE_VALUE_BYTES_MAX} ` +
        `THEN CAST(error('${tooLong}') AS VARCHAR) ELSE ${name} END`
      : name,
  );
  const all = ['position', ...names].join(', ');
  return `SELECT position, ${items.join(', ')} FROM (${select}) AS n(${all})`;
}

/** Leaves out positions of rows whose key one of the other objects has. */
function withoutRowsOf(others: readonly FileOfRows[], object: FileOfRows, select: string): string {
  const dimensions = new Set([object, ...others].flatMap((each) => each.dimensions));
  const key: readonly Held[] = [
    ...[...dimensions].map((dimensionId): Held => ({ kind: 'dimension', dimensionId })),
    { kind: 'measure-name' },
    { kind: 'time' },
  ];
  const own = known(
    objectsRelation({ objects: [object], columns: key, hasPositions: true }),
    'a relation',
  );
  const theirs = known(objectsRelation({ objects: others, columns: key }), 'a relation');
  const names = key.map((holds) => objectColumn(holds).name);
  const isSame = names.map((name) => `o.${name} IS NOT DISTINCT FROM t.${name}`).join(' AND ');
  return (
    `SELECT o.position FROM (${own}) AS o SEMI JOIN (${select}) AS s(position) ` +
    `ON o.position = s.position ANTI JOIN (${theirs}) AS t ON ${isSame}`
  );
}
