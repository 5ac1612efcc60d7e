/**
 * Parses MERGE, in Trino's syntax.
 *
 *   MERGE INTO table [[AS] alias] USING relation ON condition clause … [RETURNING mutation_id]
 *
 *   clause : WHEN MATCHED [AND condition] THEN {UPDATE SET name = expression, … | DELETE}
 *          | WHEN NOT MATCHED [AND condition] THEN INSERT [(name, …)] VALUES (expression, …)
 */
import type { Merge, MergeClause } from './ast.ts';
import type { Cursor } from './cursor.ts';
import { parseAssignment, parseReturning } from './definitions.ts';
import { parseAlias, parseIdentifier, parseQualifiedName } from './names.ts';
import { parseRelation } from './relations.ts';
import { unsupported } from './unsupported.ts';

export function parseMerge(cursor: Cursor): Merge {
  const { at } = cursor.next();
  cursor.expectWord('INTO');
  const table = parseQualifiedName(cursor);
  const alias = parseAlias(cursor);
  cursor.expectWord('USING');
  const source = parseRelation(cursor);
  cursor.expectWord('ON');
  const on = cursor.expression();
  const clauses = [parseClause(cursor)];
  while (cursor.isWord('WHEN')) clauses.push(parseClause(cursor));
  const returnsId = parseReturning(cursor);
  return { kind: 'merge', table, ...(alias && { alias }), source, on, clauses, returnsId, at };
}

function parseClause(cursor: Cursor): MergeClause {
  const { at } = cursor.expectWord('WHEN');
  const isMatched = !cursor.takeWord('NOT');
  cursor.expectWord('MATCHED');
  if (cursor.isWord('BY') && cursor.isWord('SOURCE', 1))
    throw unsupported(at, 'WHEN NOT MATCHED BY SOURCE', 'Use DELETE … WHERE NOT EXISTS (…).');
  const condition = cursor.takeWord('AND') ? cursor.expression() : undefined;
  cursor.expectWord('THEN');
  if (!isMatched) {
    cursor.expectWord('INSERT');
    const columns = cursor.isSymbol('(') ? cursor.enclosedList(parseIdentifier) : undefined;
    cursor.expectWord('VALUES');
    const values = cursor.enclosedList((item) => item.expression());
    return { kind: 'merge-insert', columns, values, condition, at };
  }
  if (cursor.takeWord('DELETE')) return { kind: 'merge-delete', condition, at };
  if (!cursor.takeWord('UPDATE')) throw cursor.error('UPDATE or DELETE');
  cursor.expectWord('SET');
  return { kind: 'merge-update', assignments: cursor.list(parseAssignment), condition, at };
}
