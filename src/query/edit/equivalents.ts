/** Names the equivalents of what people type from other databases. */

import { ServiceError } from '../../base/errors.ts';

const GAP_FILLING = 'bin(time, 5m), and FILL(NULL), FILL(PREVIOUS) or FILL(LINEAR) after GROUP BY';
const SERIES = 'UNNEST(sequence(1, 10)) AS t (n)';

/** Maps function names from other databases to their equivalents here. */
const FUNCTIONS: Readonly<Record<string, string>> = {
  charindex: 'strpos(text, part)',
  date_bin: 'bin(time, 5m)',
  dateadd: "date_add('day', 1, time)",
  datediff: "date_diff('day', a, b)",
  first: 'min_by(x, time)',
  generate_series: `sequence(1, 10), or in FROM ${SERIES}`,
  getdate: 'now()',
  group_concat: "array_join(array_agg(x), ',')",
  ifnull: 'coalesce(x, y)',
  instr: 'strpos(text, part)',
  isnull: 'coalesce(x, y)',
  last: 'max_by(x, time)',
  len: 'length(text)',
  median: 'approx_percentile(x, 0.5)',
  nvl: 'coalesce(x, y)',
  percentile: 'approx_percentile(x, 0.5)',
  percentile_cont: 'approx_percentile(x, 0.5)',
  percentile_disc: 'approx_percentile(x, 0.5)',
  str_to_date: "date_parse(text, '%Y-%m-%d')",
  strftime: "date_format(time, '%Y-%m-%d')",
  string_agg: "array_join(array_agg(x), ',')",
  time_bucket: 'bin(time, 5m)',
  time_bucket_gapfill: GAP_FILLING,
  to_char: "date_format(time, '%Y-%m-%d')",
  to_date: "date_parse(text, '%Y-%m-%d')",
  to_timestamp: "date_parse(text, '%Y-%m-%d')",
  unix_timestamp: 'to_unixtime(time)',
};

/** Syntax that is never valid here. Strings, quoted names and comments are blank by then. */
const SYNTAX: readonly (readonly [RegExp, string])[] = [
  [
    /\bdistinct\s+on\s*\(/i,
    'max_by(x, time) with GROUP BY, or QUALIFY row_number() OVER (PARTITION BY key ORDER BY time DESC) = 1, for DISTINCT ON',
  ],
  [/\b(time_bucket|date_bin)\s*\(/i, 'bin(time, 5m)'],
  [/\btime_bucket_gapfill\s*\(/i, GAP_FILLING],
  [/\bgenerate_series\s*\(/i, `${SERIES} for generate_series`],
  [/\bpercentile_(cont|disc)\s*\(/i, 'approx_percentile(x, 0.5) for a percentile WITHIN GROUP'],
  [/\blatest\s+(on|by)\b/i, 'max_by(x, time) with GROUP BY for LATEST ON'],
  [/\binterval\s*'\d'/i, "INTERVAL '1' DAY, or 1d"],
  [/\silike\s/i, 'lower(x) LIKE lower(pattern) for ILIKE'],
  [/\bsample\s+by\b/i, 'GROUP BY bin(time, 1h) for SAMPLE BY'],
  [/(?<!measure_value)[\s)'"\d]::\s*\w/, 'CAST(x AS integer) for x::int'],
];
const QUOTED = /'[^']*(?:'|$)|"[^"]*(?:"|$)|--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)/g;
const ALL = /(?:Column 'ALL' does not exist|syntax is invalid at line \d+:\d+)$/i;
const ZONED = 'timestamp, which is in UTC, or timestamp with time zone';

/** Returns a hint such as `write bin(time, 5m)` for the error of a statement, if there is one. */
export function equivalentFor(message: string, sql: string): string | undefined {
  const called = /Function (\w+) not registered$/.exec(message)?.[1]?.toLowerCase();
  if (called && Object.hasOwn(FUNCTIONS, called)) return `write ${FUNCTIONS[called]}`;
  const [, value, type] =
    /Column '([^:']+)::(\w+)' (?:does not exist|cannot be resolved)$/.exec(message) ?? [];
  if (type && !value?.endsWith('measure_value'))
    return `write CAST(${value} AS ${type.replace(/^timestamptz$/i, 'timestamp')})`;
  if (/Invalid EXTRACT field: EPOCH$/i.test(message)) return 'write to_unixtime(time)';
  if (/\bgroup\s+by\s+all\s*(?:$|[;)]|(?:order|having|limit)\b)/i.test(sql) && ALL.test(message))
    return 'write the keys or their positions, as in GROUP BY 1, 2, for GROUP BY ALL';
  if (/Unknown type: timestamptz$/i.test(message)) return `write ${ZONED}`;
  if (!/(syntax is invalid at line \d+:\d+|Unknown type: interval)$/i.test(message))
    return undefined;
  // A string keeps a digit if it is an interval with its unit.
  const blank = sql.replace(QUOTED, (text) => (/^'\d+ ?[a-z]/i.test(text) ? "'0'" : "''"));
  const found = SYNTAX.filter(([pattern]) => pattern.test(blank)).map(([, text]) => text);
  return found.length === 0 ? undefined : `write ${found.join('; and ')}`;
}

/** Returns the error with the hint after its message, which otherwise stays that of Timestream. */
export function withEquivalent(error: unknown, sql: string): unknown {
  if (!(error instanceof ServiceError) || error.name !== 'ValidationException') return error;
  const hint = equivalentFor(error.message, sql);
  if (hint !== undefined) error.message += `; ${hint}`;
  return error;
}
