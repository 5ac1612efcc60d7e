/**
 * Parses the statements about alerts and recording rules.
 *
 *   CREATE [OR REPLACE] ALERT [IF NOT EXISTS] name EVERY interval [FOR interval]
 *     [KEEP FIRING FOR interval] [WITH (property, …)] AS query
 *   CREATE [OR REPLACE] RECORDING RULE [IF NOT EXISTS] name EVERY interval
 *     [WITH (property, …)] AS query
 *   DROP {ALERT | RECORDING RULE} [IF EXISTS] name
 *   ALTER {ALERT | RECORDING RULE} name {PAUSE | RESUME}
 *   SHOW [ACTIVE] ALERTS [FROM database]
 */
import type { CreateRule, RuleStatement } from './ast-definitions.ts';
import type { Cursor } from './cursor.ts';
import { parseProperties, takeIfExists, takeIfNotExists } from './definitions.ts';
import { parseIdentifier, parseQualifiedName } from './names.ts';

const VERBS: ReadonlySet<string> = new Set(['CREATE', 'DROP', 'ALTER']);

/** Returns undefined, and consumes nothing, unless such a statement begins here. */
export function parseRuleStatement(cursor: Cursor): RuleStatement | undefined {
  const { word, at } = cursor.peek();
  if (word === 'SHOW') return parseShowAlerts(cursor);
  const replaces = word === 'CREATE' && cursor.isWord('OR', 1) && cursor.isWord('REPLACE', 2);
  const ahead = replaces ? 3 : 1;
  const isRecording = cursor.isWord('RECORDING', ahead) && cursor.isWord('RULE', ahead + 1);
  if (!VERBS.has(word) || !(isRecording || cursor.isWord('ALERT', ahead))) return undefined;
  for (let taken = 0; taken < ahead + (isRecording ? 2 : 1); taken++) cursor.next();
  if (word === 'CREATE') return parseCreateRule(cursor, { replaces, isRecording, at });
  const ifExists = word === 'DROP' && takeIfExists(cursor);
  const rule = parseQualifiedName(cursor);
  if (word === 'DROP') return { kind: 'drop-rule', rule, ifExists, at };
  const isPaused = cursor.takeWord('PAUSE');
  if (!isPaused && !cursor.takeWord('RESUME')) throw cursor.error('PAUSE or RESUME');
  return { kind: 'pause-rule', rule, isPaused, at };
}

function parseShowAlerts(cursor: Cursor): RuleStatement | undefined {
  const isActive = cursor.isWord('ACTIVE', 1);
  if (!cursor.isWord('ALERTS', isActive ? 2 : 1)) return undefined;
  const { at } = cursor.next();
  cursor.takeWord('ACTIVE');
  cursor.next();
  const hasDatabase = cursor.takeWord('FROM') || cursor.takeWord('IN');
  const database = hasDatabase ? parseIdentifier(cursor) : undefined;
  return { kind: isActive ? 'show-active-alerts' : 'show-alerts', database, at };
}

function parseCreateRule(
  cursor: Cursor,
  { replaces, isRecording, at }: Pick<CreateRule, 'isRecording' | 'at'> & { replaces: boolean },
): CreateRule {
  const keeps = !replaces && takeIfNotExists(cursor);
  const rule = parseQualifiedName(cursor);
  cursor.expectWord('EVERY');
  const every = cursor.value();
  const pendingFor = !isRecording && cursor.takeWord('FOR') ? cursor.value() : undefined;
  const keepsFiring = !isRecording && cursor.takeWord('KEEP');
  if (keepsFiring) for (const word of ['FIRING', 'FOR']) cursor.expectWord(word);
  const keepFiringFor = keepsFiring ? cursor.value() : undefined;
  const properties = parseProperties(cursor);
  cursor.expectWord('AS');
  const first = cursor.peek();
  const query = cursor.query();
  return {
    kind: 'create-rule',
    rule,
    isRecording,
    ifExists: replaces ? 'replace' : keeps ? 'keep' : 'fail',
    every,
    pendingFor,
    keepFiringFor,
    properties,
    query,
    sql: cursor.textFrom(first),
    at,
  };
}
