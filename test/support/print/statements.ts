/** Prints a statement as SQL in one canonical spelling, to test the parser. */
import { assertNever } from '../../../src/base/assert.ts';
import type {
  Assignment,
  Change,
  LikePattern,
  Merge,
  MergeClause,
  Statement,
  Undo,
  UnloadOption,
} from '../../../src/query/parse/ast.ts';
import { printExpression, printQuery, printRelation } from './queries.ts';
import { printColumns, printIdentifier, printQualifiedName, printString } from './words.ts';

export function printStatement(statement: Statement): string {
  switch (statement.kind) {
    case 'query-statement':
      return printQuery(statement.query);
    case 'show-databases':
      return `SHOW DATABASES${printLike(statement.like)}`;
    case 'show-tables': {
      const { database, like } = statement;
      return `SHOW TABLES${database ? ` FROM ${printIdentifier(database)}` : ''}${printLike(like)}`;
    }
    case 'show-columns':
      return `SHOW COLUMNS FROM ${printIdentifier(statement.database)}`;
    case 'show-measures':
      return `SHOW MEASURES FROM ${printQualifiedName(statement.table)}${printLike(statement.like)}`;
    case 'show-functions':
      return `SHOW FUNCTIONS${printLike(statement.like)}`;
    case 'show-tiles':
      return `SHOW TILES FROM ${printQualifiedName(statement.table)}`;
    case 'show-objects': {
      const { table, where } = statement;
      const condition =
        where && ` WHERE ${printIdentifier(where.column)} = ${printString(where.value.value)}`;
      return `SHOW OBJECTS FROM ${printQualifiedName(table)}${condition ?? ''}`;
    }
    case 'show-mutations':
      return `SHOW MUTATIONS FROM ${printQualifiedName(statement.table)}`;
    case 'show-queries':
      return 'SHOW QUERIES';
    case 'show-members':
      return 'SHOW MEMBERS';
    case 'show-backups':
      return 'SHOW BACKUPS';
    case 'show-create-table':
      return `SHOW CREATE TABLE ${printQualifiedName(statement.table)}`;
    case 'describe':
      return `DESCRIBE ${printQualifiedName(statement.table)}`;
    case 'unload': {
      const { query, target, options } = statement;
      const list = options.length > 0 ? ` WITH (${options.map(printOption).join(', ')})` : '';
      return `UNLOAD (${printQuery(query)}) TO ${printString(target.value)}${list}`;
    }
    case 'delete':
    case 'undelete':
    case 'update':
    case 'undelete-mutation':
    case 'undo-import':
      return `${printMutation(statement)}${statement.returnsId ? ' RETURNING mutation_id' : ''}`;
    case 'merge':
      return `${printMerge(statement)}${statement.returnsId ? ' RETURNING mutation_id' : ''}`;
    case 'drop-measure':
      return `ALTER TABLE ${printQualifiedName(statement.table)} DROP MEASURE ${printIdentifier(statement.measure)}`;
    case 'rename-table':
      return `ALTER TABLE ${printQualifiedName(statement.table)} RENAME TO ${printQualifiedName(statement.to)}`;
    case 'rename-column': {
      const { table, column, to } = statement;
      const renamed = `${printIdentifier(column)} TO ${printIdentifier(to)}`;
      return `ALTER TABLE ${printQualifiedName(table)} RENAME COLUMN ${renamed}`;
    }
    case 'drop-column': {
      const { table, column } = statement;
      return `ALTER TABLE ${printQualifiedName(table)} DROP COLUMN ${printIdentifier(column)}`;
    }
    case 'undelete-table':
      return `UNDELETE TABLE ${printQualifiedName(statement.table)}`;
    case 'comment-on': {
      const { table, column, comment } = statement;
      const name = printQualifiedName(table);
      const what = column ? `COLUMN ${name}.${printIdentifier(column)}` : `TABLE ${name}`;
      return `COMMENT ON ${what} IS ${comment ? printString(comment.value) : 'NULL'}`;
    }
    case 'explain':
      return `EXPLAIN ${statement.analyze ? 'ANALYZE ' : ''}${printStatement(statement.statement)}`;
    default:
      return assertNever(statement);
  }
}

function printMutation(statement: Change | Undo): string {
  const table = printQualifiedName(statement.table);
  if ('id' in statement) {
    const id = printString(statement.id.value);
    return statement.kind === 'undo-import'
      ? `UNDO IMPORT ${id} FROM ${table}`
      : `UNDELETE FROM ${table} MUTATION ${id}`;
  }
  const { kind, assignments, isPermanent } = statement;
  const where = `WHERE ${printExpression(statement.where)}`;
  if (kind !== 'update') {
    return `${kind.toUpperCase()} FROM ${printTarget(statement)} ${where}${isPermanent ? ' PERMANENTLY' : ''}`;
  }
  return `UPDATE ${printTarget(statement)} SET ${printAssignments(assignments)} ${where}`;
}

function printTarget({ table, alias }: Change | Merge): string {
  return `${printQualifiedName(table)}${alias ? ` AS ${printIdentifier(alias)}` : ''}`;
}

function printAssignments(assignments: readonly Assignment[]): string {
  return assignments
    .map(({ column, value }) => `${printIdentifier(column)} = ${printExpression(value)}`)
    .join(', ');
}

function printMerge(statement: Merge): string {
  const { source, on, clauses } = statement;
  const joined = `USING ${printRelation(source)} ON ${printExpression(on)}`;
  return `MERGE INTO ${printTarget(statement)} ${joined} ${clauses.map(printClause).join(' ')}`;
}

function printClause(clause: MergeClause): string {
  const then = `${clause.condition ? ` AND ${printExpression(clause.condition)}` : ''} THEN`;
  if (clause.kind === 'merge-delete') return `WHEN MATCHED${then} DELETE`;
  if (clause.kind === 'merge-update')
    return `WHEN MATCHED${then} UPDATE SET ${printAssignments(clause.assignments)}`;
  const values = clause.values.map(printExpression).join(', ');
  return `WHEN NOT MATCHED${then} INSERT${printColumns(clause.columns ?? [])} VALUES (${values})`;
}

function printOption({ name, value }: UnloadOption): string {
  return `${printIdentifier(name)} = ${printExpression(value)}`;
}

function printLike(like: LikePattern | undefined): string {
  if (like === undefined) return '';
  const mark = like.escape && ` ESCAPE ${printString(like.escape.value)}`;
  return ` LIKE ${printString(like.pattern.value)}${mark ?? ''}`;
}
