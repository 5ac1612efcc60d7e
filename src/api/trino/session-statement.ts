/**
 * Session statements. Trino keeps session state on the client, so only the final SQL text reaches
 * the query service:
 *
 *   PREPARE q FROM SELECT ? + 1     ──► header Added-Prepare: q=SELECT%20%3F%20%2B%201
 *   EXECUTE q USING 2               ──► SELECT 2 + 1
 *   EXECUTE IMMEDIATE 'SELECT 1'    ──► SELECT 1
 *   USE tessera.plant               ──► headers Set-Catalog, Set-Schema
 *   START TRANSACTION               ──► header Started-Transaction-Id; only queries may follow
 *   SET SESSION, SET TIME ZONE …    ──► accepted, with a warning that they have no effect
 */
import { CATALOG } from '../../query/analyse/api.ts';
import { type Token, tokenize, withinLimit } from '../../query/parse/api.ts';
import { TrinoError } from './errors.ts';
import { encoded, headerOfPrepared, preparedText, type Session } from './session.ts';

export type Order =
  /** A text for the query service. */
  | { readonly kind: 'run'; readonly sql: string }
  /** Names and values of headers from which the client learns how its session has changed. */
  | {
      readonly kind: 'changed';
      readonly updateType: string;
      readonly headers: Readonly<Record<string, string>>;
      readonly warning: string | undefined;
    }
  | ({ readonly kind: 'describe' } & DescribedText);

export interface DescribedText {
  readonly what: 'INPUT' | 'OUTPUT';
  /** The SQL with parameters @p1, @p2, … Positions that allow only digits get a number instead. */
  readonly sql: string;
  readonly parameters: number;
}

interface Reading {
  readonly text: string;
  readonly tokens: readonly Token[];
  readonly session: Session;
}

const PERMISSIONS = 'The policies of the access key decide what a statement may do.';
/** A transaction has no state on the server, so all of them have the same id. */
const TRANSACTION_ID = '00000000-0000-4000-8000-000000000000';

/** Statements of the session by their first words, in upper case. */
const FORMS: Readonly<Record<string, (reading: Reading) => Order>> = {
  USE: use,
  'SET SESSION': setSession,
  'RESET SESSION': ({ tokens }) => {
    rejectAuthorization(tokens);
    return changed('RESET SESSION', { 'Clear-Session': propertyName(tokens.slice(2)) });
  },
  'SET TIME': ({ tokens }) => {
    const zone = tokens[3]?.kind === 'string' ? tokens[3].text : '';
    const warning = 'The session time zone has no effect: timestamps are in UTC. Use AT TIME ZONE.';
    const headers = { 'Set-Session': `time_zone_id=${encoded(zone)}` };
    return changed('SET TIME ZONE', headers, zone === 'UTC' ? undefined : warning);
  },
  'SET ROLE': () => changed('SET ROLE', {}, `Roles have no effect. ${PERMISSIONS}`),
  'SET PATH': () => {
    throw new TrinoError('NOT_SUPPORTED', 'SET PATH is not supported: all functions are built in.');
  },
  PREPARE: ({ text, tokens }) => {
    if (tokens[2]?.word !== 'FROM') throw new TrinoError('SYNTAX_ERROR', 'PREPARE name FROM text');
    const added = `${encoded(nameAt(tokens, 1))}=${headerOfPrepared(textFrom(text, tokens, 3))}`;
    return changed('PREPARE', { 'Added-Prepare': added });
  },
  'DEALLOCATE PREPARE': ({ tokens }) =>
    changed('DEALLOCATE', { 'Deallocated-Prepare': encoded(nameAt(tokens, 2)) }),
  EXECUTE: execute,
  'DESCRIBE INPUT': (reading) => describe(reading, 'INPUT'),
  'DESCRIBE OUTPUT': (reading) => describe(reading, 'OUTPUT'),
  'START TRANSACTION': startTransaction,
  COMMIT: () => changed('COMMIT', { 'Clear-Transaction-Id': 'true' }),
  ROLLBACK: ({ session }) => {
    if (session.isInTransaction) return changed('ROLLBACK', { 'Clear-Transaction-Id': 'true' });
    const advice = 'Each statement has taken effect by itself, and UNDELETE restores deleted rows.';
    throw new TrinoError('NOT_IN_TRANSACTION', `No transaction in progress. ${advice}`);
  },
};

/** Throws TrinoError or ValidationException for an invalid session statement. */
export function orderOf(text: string, session: Session): Order {
  const head = tokenize(text, 3);
  const [first = '', second = ''] = head.map(({ word }) => word);
  const read = FORMS[`${first} ${second}`] ?? FORMS[first];
  // `DESCRIBE input` alone is about a table of that name.
  const isTable = first === 'DESCRIBE' && head[2]?.kind !== 'word' && head[2]?.kind !== 'quoted';
  if (read === undefined || isTable) return { kind: 'run', sql: text };
  // The statement after PREPARE name FROM is passed on as text.
  const tokens = withinLimit(tokenize(text, first === 'PREPARE' ? 4 : undefined));
  return read({ text, tokens, session });
}

function changed(
  updateType: string,
  headers: Readonly<Record<string, string>>,
  warning?: string,
): Order {
  return { kind: 'changed', updateType, headers, warning };
}

function startTransaction({ tokens, session }: Reading): Order {
  if (session.isInTransaction) {
    throw new TrinoError('NOT_SUPPORTED', 'Nested transactions are not supported');
  }
  const isStrict = tokens.some(({ word }) => word === 'SERIALIZABLE' || word === 'REPEATABLE');
  const warning = 'The isolation level is READ COMMITTED: each statement reads its own snapshot.';
  const headers = { 'Started-Transaction-Id': TRANSACTION_ID };
  return changed('START TRANSACTION', headers, isStrict ? warning : undefined);
}

/** Rejects SET SESSION AUTHORIZATION and its RESET, which are not about a property. */
function rejectAuthorization(tokens: readonly Token[]): void {
  if (tokens[2]?.word !== 'AUTHORIZATION' || /^[=.]$/.test(tokens[3]?.text ?? '')) return;
  throw new TrinoError('NOT_SUPPORTED', `SESSION AUTHORIZATION is not supported. ${PERMISSIONS}`);
}

/** USE schema, USE catalog.schema */
function use({ tokens }: Reading): Order {
  const first = nameAt(tokens, 1);
  if (tokens[2]?.text !== '.') {
    return changed('USE', { 'Set-Catalog': CATALOG, 'Set-Schema': schemaNamed(first) });
  }
  if (first !== CATALOG) {
    throw new TrinoError('CATALOG_NOT_FOUND', `Catalog '${first}' not found: use ${CATALOG}`);
  }
  return changed('USE', { 'Set-Catalog': first, 'Set-Schema': schemaNamed(nameAt(tokens, 3)) });
}

/** Names of databases have only characters that a header can have. */
function schemaNamed(name: string): string {
  if (/^[\w.-]+$/.test(name)) return name;
  throw new TrinoError('SCHEMA_NOT_FOUND', 'There is no database of that name');
}

/** SET SESSION name = value, where the name may have dots. */
function setSession({ text, tokens }: Reading): Order {
  rejectAuthorization(tokens);
  const equals = tokens.findIndex((token) => token.text === '=');
  if (equals < 0) throw new TrinoError('SYNTAX_ERROR', 'SET SESSION name = value');
  const name = propertyName(tokens.slice(2, equals));
  const value = tokens[equals + 1];
  const written = value?.kind === 'string' ? value.text : textFrom(text, tokens, equals + 1);
  const headers = { 'Set-Session': `${name}=${encoded(written)}` };
  return changed('SET SESSION', headers, 'Session properties have no effect.');
}

/** Returns the name of a session property, encoded for a header. */
function propertyName(tokens: readonly Token[]): string {
  const parts = tokens.filter(({ kind, text }) => kind !== 'symbol' || text !== ';');
  return encoded(parts.map(({ text }) => text).join(''));
}

function execute({ text, tokens, session }: Reading): Order {
  const isImmediate = tokens[1]?.word === 'IMMEDIATE' && tokens[2]?.kind === 'string';
  const named = isImmediate ? (tokens[2]?.text ?? '') : preparedAt(tokens, 1, session);
  const using = tokens[isImmediate ? 3 : 2];
  if (using?.kind !== 'end' && using?.word !== 'USING' && using?.text !== ';') {
    throw new TrinoError('SYNTAX_ERROR', 'EXECUTE name USING value, …');
  }
  const values = using?.word === 'USING' ? argumentsIn(text, tokens, isImmediate ? 4 : 3) : [];
  return { kind: 'run', sql: withValues(named, values) };
}

function describe({ tokens, session }: Reading, what: 'INPUT' | 'OUTPUT'): Order {
  let parameters = 0;
  const sql = replaced(preparedAt(tokens, 2, session), (at, before) => {
    parameters = at + 1;
    return COUNTING.has(before) ? '1' : `@p${parameters}`;
  });
  return { kind: 'describe', what, sql, parameters };
}

function nameAt(tokens: readonly Token[], at: number): string {
  const token = tokens[at];
  if (token?.kind === 'word' || token?.kind === 'quoted') return token.text;
  throw new TrinoError('SYNTAX_ERROR', 'A name is missing.');
}

function preparedAt(tokens: readonly Token[], at: number, { prepared }: Session): string {
  const name = nameAt(tokens, at);
  const text = prepared.get(name) ?? prepared.get(name.toLowerCase());
  if (text !== undefined) return preparedText(text);
  throw new TrinoError('NOT_FOUND', `Prepared statement not found: ${name}`);
}

/** Returns the text from a token on, without a semicolon at the end. */
function textFrom(text: string, tokens: readonly Token[], at: number): string {
  // A regular expression that is anchored only at the end would take quadratic time.
  let end = text.length;
  while (end > 0 && /[\s;]/.test(text.charAt(end - 1))) end--;
  return text.slice(tokens[at]?.from ?? end, end);
}

/** Splits a comma-separated list of expressions. */
function argumentsIn(text: string, tokens: readonly Token[], from: number): readonly string[] {
  const found: string[] = [];
  let depth = 0;
  let begin = tokens[from]?.from ?? text.length;
  for (const token of tokens.slice(from)) {
    const mark = token.kind === 'symbol' ? token.text : '';
    if (mark === '(' || mark === '[') depth++;
    if (mark === ')' || mark === ']') depth--;
    const isLast = token.kind === 'end' || mark === ';';
    if (!isLast && (mark !== ',' || depth > 0)) continue;
    found.push(text.slice(begin, token.from).trim());
    if (isLast) break;
    begin = token.until;
  }
  return found;
}

/** Keywords that precede a row count, where only digits are allowed. */
const COUNTING = new Set(['LIMIT', 'OFFSET', 'FIRST', 'NEXT']);
const WHOLE_NUMBER = /^(?:(?:TINYINT|SMALLINT|INTEGER|INT|BIGINT)\s*'(\d+)'|(\d+))$/i;
/** These need no parentheses in a list, where they would double the number of tokens. */
const PLAIN_LITERAL = /^(?:-?[\w.]+|(?:\w+ )?'[^']*')$/;

function withValues(sql: string, values: readonly string[]): string {
  let count = 0;
  const text = replaced(sql, (at, before, isListed) => {
    count = at + 1;
    const value = values[at] ?? '';
    const [, typed, digits = typed] = WHOLE_NUMBER.exec(value) ?? [];
    if (COUNTING.has(before) && digits !== undefined) return digits;
    return PLAIN_LITERAL.test(value) && isListed ? value : `(${value})`;
  });
  if (count === values.length) return text;
  const message = `Incorrect number of parameters: expected ${count} but found ${values.length}`;
  throw new TrinoError('GENERIC_USER_ERROR', message);
}

/**
 * Replaces each `?` placeholder, given its index, the preceding word, and whether it is a whole
 * item of a list in parentheses.
 */
function replaced(
  sql: string,
  by: (at: number, before: string, isListed: boolean) => string,
): string {
  if (!sql.includes('?')) return sql;
  let text = '';
  let copied = 0;
  let before = '';
  let at = 0;
  const tokens = withinLimit(tokenize(sql));
  const isAt = (index: number, symbols: string) =>
    tokens[index]?.kind === 'symbol' && symbols.includes(tokens[index].text);
  for (const [index, token] of tokens.entries()) {
    if (token.kind === 'invalid' && sql.slice(token.from, token.until) === '?') {
      const isListed = isAt(index - 1, '(,') && isAt(index + 1, ',)');
      text += sql.slice(copied, token.from) + by(at++, before, isListed);
      copied = token.until;
    }
    before = token.word;
  }
  return text + sql.slice(copied);
}
