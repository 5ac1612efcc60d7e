/**
 * Adds the columns of CREATE TABLE and ADD COLUMN to a table's schema, under the rules for the
 * columns that a write adds.
 */
import { validation } from '../../base/errors.ts';
import { COMMENT_CHARS_MAX } from '../../base/limits/catalog.ts';
import {
  attributeNameError,
  type Catalog,
  checkAdditions,
  dimensionNameError,
  missingTable,
  type ScalarType,
  type SchemaAdditions,
  type SchemaError,
  type TableEntry,
  type TableSchema,
} from '../../catalog/api.ts';
import type { TableColumn } from '../../query/analyse/api.ts';

/** Throws ValidationException unless the columns can be added to the schema. */
export function checkColumns(schema: TableSchema, columns: readonly TableColumn[]): void {
  for (const { name, kind, comment } of columns) {
    checkComment(comment);
    const isNamed = kind === 'dimension' || kind === 'multi';
    const error = isNamed && (kind === 'multi' ? attributeNameError : dimensionNameError)(name);
    if (error) throw validation(error);
  }
  const error = checkAdditions(schema, additionsOf(columns));
  if (error !== undefined) throw validation(messageOf(error));
}

export function checkComment(comment = ''): void {
  if (comment.length <= COMMENT_CHARS_MAX) return;
  throw validation(`A comment can have at most ${COMMENT_CHARS_MAX} characters.`);
}

export async function addColumns(
  catalog: Catalog,
  table: TableEntry,
  columns: readonly TableColumn[],
  nowMs: number,
): Promise<void> {
  const additions = additionsOf(columns);
  const outcome = await catalog.extendSchema(table.id, additions);
  if (outcome.kind === 'table-gone') throw missingTable(table.name);
  if (outcome.kind === 'refused') throw validation(messageOf(outcome.error));
  for (const { name } of additions.measures) {
    const droppedMeasure = { table: table.id, name };
    await catalog.changeTiles((state) =>
      state.tables.get(table.id)?.schema.measures.has(name)
        ? { v: 1, kind: 'rows-changed', rows: 0, atMs: nowMs, tiles: [], droppedMeasure }
        : undefined,
    );
  }
  const name = { database: table.database, table: table.name };
  for (const { name: column, comment } of columns) {
    if (!comment) continue;
    const change = { kind: 'comment', column, comment } as const;
    await catalog.forAccount(table.account).alterTable({ ...name, change });
  }
}

/**
 * A measure_value column comes with the first measure of its type, and stays when that measure is
 * dropped. It is therefore declared with a temporary measure, whose reserved name no row can have.
 */
function additionsOf(columns: readonly TableColumn[]): SchemaAdditions {
  const ofKind = (kind: TableColumn['kind']) => columns.filter((column) => column.kind === kind);
  return {
    dimensions: ofKind('dimension').map(({ name }) => name),
    attributes: ofKind('multi').map(({ name, type }) => ({ name, type })),
    measures: ofKind('measure_value').map(({ type }) => ({
      name: `ts_declared_${type}`,
      type: type as ScalarType,
      dimensions: [],
    })),
  };
}

function messageOf(error: SchemaError): string {
  if (error.kind === 'too-many') return `A table can have at most ${error.max} ${error.what}.`;
  return `Column '${error.name}' already exists`;
}
