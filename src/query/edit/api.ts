/**
 * Language support for SQL editors: splitting input into statements, locating errors, and
 * completion at the cursor. The console and the interactive shell use it. It is pure, and never
 * throws for any input.
 */
export type { SchemaLookup } from '../analyse/api.ts';
export { type DescribedColumn, describedColumn } from './described-column.ts';
export { withEquivalent } from './equivalents.ts';
export { caretAt, caretUnder, locateError, type Mistake, mistakeIn } from './mistake.ts';
export {
  columnKind,
  columnText,
  type KnownSchema,
  type Proposal,
  proposalsAt,
  quotedName,
  tablesIn,
} from './proposals.ts';
export { endOfWord, type Span, statementAt, statementsIn } from './statements.ts';
