/**
 * Turns the columns of CREATE TABLE and ADD COLUMN into a schema, under the rules for the columns
 * that a write adds.
 */
import { type ServiceError, validation } from '../../base/errors.ts';
import { RESTORE_DEFINITION_BYTES_MAX } from '../../base/limits/backup.ts';
import { COMMENT_CHARS_MAX } from '../../base/limits/catalog.ts';
import {
  attributeNameError,
  checkAdditions,
  dimensionNameError,
  SCALAR_TYPES,
  type SchemaAdditions,
  type SchemaError,
  type TableDefinition,
  TableKind,
  TableSchema,
  utf8Length,
} from '../../catalog/api.ts';
import type { NewTable, TableColumn } from '../../query/analyse/api.ts';

/** An upper bound for the names and settings that share a record with a definition. */
const SETTINGS_BYTES = 2048;

/** Returns the definition of an empty table with one tile. Throws ValidationException. */
export function definitionOf(table: NewTable, nowMs: number): TableDefinition {
  const { columns, comment } = table;
  checkComment(comment);
  const additions = checkedAdditions(TableSchema.empty, columns);
  const tableKind = TableKind.declaredBy(table);
  const timeError = tableKind.renamedTime && attributeNameError(tableKind.renamedTime, 'store');
  if (timeError) throw validation(timeError);
  const stored = columns.map((each) => (each.kind === 'time' ? { ...each, name: 'time' } : each));
  const schema = {
    ...TableSchema.empty.extended(additions).withKind(tableKind).toJson(),
    comments: stored.flatMap(({ name, comment: text }) => (text ? [[name, text] as const] : [])),
    declared: stored.map(({ name }) => name),
    unusedScalarTypes: SCALAR_TYPES.filter((scalar) =>
      columns.some(({ kind, type }) => kind === 'measure_value' && type === scalar),
    ),
  };
  const definition: TableDefinition = {
    createdMs: nowMs,
    updatedMs: nowMs,
    comment,
    schema,
    cuts: [null],
    isNew: true,
  };
  const bytesMax = RESTORE_DEFINITION_BYTES_MAX - SETTINGS_BYTES;
  if (utf8Length(JSON.stringify(definition)) <= bytesMax) return definition;
  throw validation(`The names and comments of a new table can have at most ${bytesMax} bytes.`);
}

/** Throws ValidationException unless the columns can be added to the schema. */
export function checkedAdditions(
  schema: TableSchema,
  columns: readonly TableColumn[],
): SchemaAdditions {
  for (const { comment } of columns) checkComment(comment);
  const dimensions = columns.filter(({ kind }) => kind === 'dimension').map(({ name }) => name);
  const attributes = columns.flatMap(({ kind, name, type }) =>
    kind === 'multi' ? [{ name, type }] : [],
  );
  const nameError = [
    ...dimensions.map((name) => dimensionNameError(name, 'store')),
    ...attributes.map(({ name }) => attributeNameError(name, 'store')),
  ].find((text) => text !== undefined);
  if (nameError !== undefined) throw validation(nameError);
  const additions = { dimensions, attributes, measures: [] };
  const error = checkAdditions(schema, additions);
  if (error !== undefined) throw schemaError(error);
  return additions;
}

export function schemaError(error: SchemaError): ServiceError {
  if (error.kind !== 'too-many') return validation(`Column '${error.name}' already exists`);
  return validation(`A table can have at most ${error.max} ${error.what}.`);
}

function checkComment(comment = ''): void {
  if (comment.length <= COMMENT_CHARS_MAX) return;
  throw validation(`A comment can have at most ${COMMENT_CHARS_MAX} characters.`);
}
