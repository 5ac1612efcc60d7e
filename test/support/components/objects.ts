/** Builds objects from plain rows with the real engine, in the test's own directory. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { TableId } from '../../../src/base/brand.ts';
import { textLiteral } from '../../../src/base/text/sql-quotes.ts';
import type { RowBounds } from '../../../src/base/types.ts';
import { TableSchema } from '../../../src/catalog/api.ts';
import { type Engine, openEngine, readRows, type VectorValue } from '../../../src/engine/api.ts';
import {
  type ColumnContent,
  type ObjectContents,
  type ObjectLayout,
  ObjectReader,
  type ObjectsRead,
  objectContents,
  objectLayout,
  objectOrder,
  objectsRelation,
  type ReadableObject,
  type SortKey,
  summariseObject,
  writeParquet,
} from '../../../src/magnetic/api.ts';
import { TYPES } from '../../../src/magnetic/format/object-layout.ts';
import type { ObjectSplit } from '../../../src/operators/api.ts';

/** Values by relation column name; absent means NULL. Times are in nanoseconds. */
export type PlainRow = Readonly<Record<string, string | number | bigint | boolean | undefined>>;

export interface Workbench {
  readonly directory: string;
  readonly engine: Engine;
  close(): Promise<void>;
}

export async function openWorkbench(): Promise<Workbench> {
  const directory = await mkdtemp(`${tmpdir()}/tessera-magnetic-`);
  const engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 2,
    tempDirectory: `${directory}/spill`,
    allowedDirectories: [directory],
  });
  return {
    directory,
    engine,
    async close() {
      await engine.close();
      await rm(directory, { recursive: true });
    },
  };
}

export const SCHEMA = TableSchema.empty.extended({
  dimensions: ['region', 'host'],
  measures: [
    { name: 'cpu', type: 'multi', dimensions: ['region', 'host'] },
    { name: 'load', type: 'double', dimensions: ['host'] },
  ],
  attributes: [
    { name: 'idle', type: 'double' },
    { name: 'count', type: 'bigint' },
    { name: 'state', type: 'varchar' },
    { name: 'up', type: 'boolean' },
    { name: 'seen', type: 'timestamp' },
  ],
});
/** The full layout: both dimensions, measure_value::double and the attributes. */
export const LAYOUT = objectLayout(SCHEMA, { dimensions: [0, 1], columns: [0, 4, 5, 6, 7, 8] });

const relationType = ({ type }: { readonly type: string }): string =>
  type === TYPES.timestamp ? 'BIGINT' : type;

/** A SELECT of the rows, with all columns of the layout. */
export function plainRelation(layout: ObjectLayout, rows: readonly PlainRow[]): string {
  const texts = rows.map((row) => {
    const cells = layout.map((column) => {
      const value = row[column.name];
      if (value === undefined) return `CAST(NULL AS ${relationType(column)})`;
      const text = Object.is(value, -0) ? '-0.0' : `${value}`;
      return `CAST(${textLiteral(text)} AS ${relationType(column)})`;
    });
    return `(${cells.join(', ')})`;
  });
  const names = layout.map(({ name }) => name).join(', ');
  return `SELECT * FROM (VALUES ${texts.join(', ')}) AS v(${names})`;
}

/** Sorts a relation with SQL and writes it as an object. Returns undefined if it has no rows. */
export async function writeObject(
  engine: Engine,
  plan: {
    readonly layout: ObjectLayout;
    readonly relation: string;
    readonly path: string;
    readonly sortFirst: SortKey | undefined;
  },
): Promise<ObjectContents | undefined> {
  const { layout, path } = plan;
  const order = objectOrder(layout, plan.sortFirst).map(({ name }) => `"${name}"`);
  const relation = `SELECT * FROM (${plan.relation}) ORDER BY ${order.join(', ')}`;
  if ((await writeParquet(engine, { layout, relation, path })) === 0) return undefined;
  return await ObjectReader.with(path, (file) => objectContents(file, layout));
}

export function summaryOf({
  path,
  ...object
}: Parameters<typeof summariseObject>[1] & { path: string }) {
  return ObjectReader.with(path, (file) => summariseObject(file, object));
}

let staging = 0;

export async function written(
  { engine, directory }: Workbench,
  rows: readonly PlainRow[],
  options: { readonly layout?: ObjectLayout; readonly sortFirst?: SortKey } = {},
): Promise<{ readonly path: string; readonly rows: number; readonly contents: ObjectContents }> {
  const layout = options.layout ?? LAYOUT;
  staging += 1;
  const path = `${directory}/object-${staging}.parquet`;
  const relation = plainRelation(layout, rows);
  const plan = { layout, relation, path, sortFirst: options.sortFirst };
  const contents = await writeObject(engine, plan);
  if (contents === undefined) throw new Error('no rows were written');
  return { path, rows: contents.rows, contents };
}

export function heldBy(layout: ObjectLayout): readonly ColumnContent[] {
  return layout.map(({ holds }) => holds);
}

/** In the order of the objects. */
export async function readObjects(engine: Engine, read: ObjectsRead): Promise<VectorValue[][]> {
  const relation = objectsRelation(read);
  return relation === undefined ? [] : readRows(engine, relation);
}

/** Describes a file with the first dimension and no measures as the split of a scan. */
export function objectSplit(key: string, object: ReadableObject, rows: RowBounds): ObjectSplit {
  const about = { table: 1 as TableId, minTime: 0n, maxTime: 99n, columns: [] };
  const resident = { ...object, ...about, dimensions: [{ id: 0, name: 'host' }] };
  const file = { key, bytes: 0, crc32: 0 };
  return { kind: 'object', place: 0, file, resident, rows };
}
