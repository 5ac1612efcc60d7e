/**
 * The fast path `native_strings`: computes regular expression, URL and JSON functions with DuckDB's
 * own functions, which run in parallel and do not copy strings to JavaScript.
 *
 *     CASE WHEN <they may differ on this string> THEN <JavaScript> ELSE <DuckDB's function> END
 *
 * All arguments but the first must be literals. A call that fails because of them is declined.
 */
import { type FastPaths, noOtherFields } from '../../base/fast-paths.ts';
import { VALUE_BYTES_UNCHECKED } from '../../base/limits/query.ts';
import { LINE_TERMINATORS } from '../../base/text/java-regexp-class.ts';
import { quotedText, textLiteral } from '../../base/text/sql-quotes.ts';
import { isCheap } from '../analyse/functions/sql-text.ts';
import type { Expression, ExpressionOf, LiteralValue } from '../analyse/typed.ts';
import { type Re2Pattern, readReplacement, translateToRe2 } from '../functions/api.ts';

interface NativeCall {
  readonly text: string;
  /** Conditions under which `text` is correct. The other rows go to JavaScript. */
  readonly guards: readonly string[];
  /** Whether `text` contains the subject only once. */
  readonly readsOnce?: true;
}

/** Takes the SQL of the first argument, and the values of the others. */
type NativeLowering = (subject: string, values: readonly LiteralValue[]) => NativeCall | undefined;

/** `subject` is the SQL of the first argument, and `general` the SQL that calls JavaScript. */
export function nativeStringText(
  call: ExpressionOf<'call' | 'operation'>,
  subject: string,
  general: string,
  fastPaths: FastPaths,
): string | undefined {
  if (call.kind !== 'call') return undefined;
  const { kind: _kind, type: _type, overload, arguments: args, ...rest } = call;
  noOtherFields(rest);
  const lowering = LOWERINGS.get(overload.name);
  if (lowering === undefined || !fastPaths.allows('native_strings')) return undefined;
  const values = args.slice(1).map(literalValue);
  const native = values.includes(null) ? undefined : lowering(subject, values);
  if (native === undefined) return undefined;
  const { text, guards, readsOnce } = native;
  // Binding a long subject to a name would take a lambda, and a query can nest only a few.
  if (!isCheap(subject) && !(readsOnce && guards.length === 0)) return undefined;
  fastPaths.recordUse('native_strings');
  if (guards.length === 0) return text;
  // In this order, a NULL subject does not reach JavaScript either.
  return `(CASE WHEN NOT (${guards.join(' AND ')}) THEN ${general} ELSE ${text} END)`;
}

/** Returns null for anything but a literal, which may be widened from integer to bigint. */
function literalValue(expression: Expression): LiteralValue {
  const isWidened =
    expression.kind === 'cast' &&
    expression.type.kind === 'bigint' &&
    expression.value.type.kind === 'integer';
  const inner = isWidened ? expression.value : expression;
  return inner.kind === 'literal' ? inner.value : null;
}

/** The group stops DuckDB from rewriting the pattern to LIKE, which can change its meaning. */
function matches(subject: string, source: string): string {
  return `regexp_matches(${subject}, ${quotedText(`(${source})`)})`;
}

/** Returns a group of the first match, or the empty string. */
function extracted(subject: string, source: string, group = 1): string {
  return `regexp_extract(${subject}, ${quotedText(source)}, ${group})`;
}

function extractedOrNull(subject: string, source: string, group = 1): string {
  return `(CASE WHEN ${matches(subject, source)} THEN ${extracted(subject, source, group)} END)`;
}

/** DuckDB refers to groups by a single digit. */
const GROUP_MAX = 9;

/** The size of a list element, of which a result has at most one per byte of the subject. */
const CELL_BYTES = 16;

function withPattern(
  lowering: (subject: string, pattern: Re2Pattern, last?: LiteralValue) => NativeCall | undefined,
): NativeLowering {
  return (subject, [source, last]) => {
    const pattern = translateToRe2(String(source));
    const native = pattern && lowering(subject, pattern, last);
    if (native === undefined || !pattern?.hasDollar) return native;
    const endings = [...LINE_TERMINATORS].map((end) => `suffix(${subject}, ${quotedText(end)})`);
    return { text: native.text, guards: [...native.guards, `NOT (${endings.join(' OR ')})`] };
  };
}

function isReadable(pattern: Re2Pattern, group: number): boolean {
  return group <= GROUP_MAX && pattern.mandatoryGroups.includes(group);
}

/** Leaves results that may be large to JavaScript, which limits their size. */
function staysSmall(subject: string, growthFactor: number): string {
  return `strlen(${subject}) <= ${Math.floor(VALUE_BYTES_UNCHECKED / growthFactor)}`;
}

const regexpLike = withPattern((subject, { source }) => ({
  text: /^[\w/=,]+$/.test(source)
    ? `contains(${subject}, ${quotedText(source)})`
    : matches(subject, source),
  guards: [],
  readsOnce: true,
}));

const regexpExtract = withPattern((subject, pattern, last) => {
  const group = Number(last ?? 0);
  if (!isReadable(pattern, group)) return undefined;
  return { text: extractedOrNull(subject, pattern.source, group), guards: [] };
});

/** Engines continue differently after an empty match, so this and replacing decline them. */
const regexpExtractAll = withPattern((subject, pattern, last) => {
  const group = Number(last ?? 0);
  if (pattern.canBeEmpty || !isReadable(pattern, group)) return undefined;
  return {
    text: `regexp_extract_all(${subject}, ${quotedText(pattern.source)}, ${group})`,
    guards: [staysSmall(subject, CELL_BYTES)],
  };
});

const regexpReplace = withPattern((subject, pattern, last) => {
  const rewrite = pattern.canBeEmpty ? undefined : rewriteOf(String(last ?? ''), pattern);
  if (rewrite === undefined) return undefined;
  const args = [subject, quotedText(pattern.source), textLiteral(rewrite), `'g'`];
  const growthFactor = Math.max(1, new TextEncoder().encode(rewrite).length);
  return {
    text: `regexp_replace(${args.join(', ')})`,
    guards: [staysSmall(subject, growthFactor)],
  };
});

/** Translates a replacement to RE2's syntax, in which `\1` is a group. */
function rewriteOf(replacement: string, pattern: Re2Pattern): string | undefined {
  try {
    const pieces = readReplacement(replacement, pattern);
    if (pieces.some((each) => typeof each === 'number' && !isReadable(pattern, each))) {
      return undefined;
    }
    return pieces
      .map((each) => (typeof each === 'number' ? `\\${each}` : each.replaceAll('\\', '\\\\')))
      .join('');
  } catch {
    // The JavaScript function reports an invalid replacement when it gets a row.
    return undefined;
  }
}

type UrlComponent = 'path' | 'query' | 'fragment';

/**
 * Matches a common URL or absolute path: it is ASCII, has no user name, and has `?`, `&` and `#`
 * only as separators. The component that is to be decoded has no percent escapes.
 */
function isPlainUrl(subject: string, decoded?: UrlComponent): string {
  const one = (component: UrlComponent, more: string) => {
    const plain = String.raw`[\w.~!$()*+,;=:@${more}-]`;
    return component === decoded ? plain : `(?:${plain}|%[0-9A-Fa-f]{2})`;
  };
  const path = `${one('path', '/')}*`;
  const absolute = String.raw`[a-z]+://[\w.-]+(?::\d{1,5})?(?:/${path})?`;
  const relative = `/(?:${one('path', '')}${path})?`;
  const rest = String.raw`(?:\?${one('query', '/&')}*)?(?:#${one('fragment', '/')}*)?`;
  return matches(subject, `^(?:${absolute}|${relative})${rest}$`);
}

function urlComponent(source: string, decoded?: UrlComponent): NativeLowering {
  return (subject) => ({
    text: extracted(subject, source),
    guards: [isPlainUrl(subject, decoded)],
  });
}

const urlPort: NativeLowering = (subject) => ({
  text: `TRY_CAST(${extracted(subject, String.raw`^[a-z]+://[\w.-]+:(\d+)`)} AS BIGINT)`,
  guards: [isPlainUrl(subject)],
});

const urlParameter: NativeLowering = (subject, [name]) => {
  if (!/^[\w-]{1,100}$/.test(String(name))) return undefined;
  return {
    text: `replace(${extractedOrNull(subject, `[?&]${name}(?:=([^&#]*)|[&#]|$)`)}, '+', ' ')`,
    guards: [isPlainUrl(subject, 'query')],
  };
};

/**
 * Matches a valid JSON object of at most two levels, without `\u` escapes, and with at most a space
 * after each colon and comma. DuckDB's own validation accepts more than the standard does.
 */
const PLAIN_JSON = (() => {
  const string = String.raw`"(?:[^"\\\x00-\x1f]|\\["\\/bfnrt])*"`;
  const scalar = String.raw`${string}|-?(?:0|[1-9]\d*)(?:\.\d+)?|true|false|null`;
  const list = (item: string) => `(?:${item}(?:, ?${item})*)?`;
  const object = (value: string) => String.raw`\{${list(String.raw`"[\w .:-]*": ?(?:${value})`)}\}`;
  return `^${object(String.raw`${scalar}|${object(scalar)}|\[${list(`(?:${scalar})`)}\]`)}$`;
})();

/** Matches the start of an array, an object, or a number that DuckDB may spell differently. */
const RESPELLED_VALUE = String.raw`[\[{]|-0|0\.0000|-?[\d.]{16}|-?\d+\.\d*0[,}]`;

const jsonScalar: NativeLowering = (subject, [path]) => {
  if (!/^\$(?:\.[A-Za-z_]\w{0,99}){1,2}$/.test(String(path))) return undefined;
  const names = String(path).split('.').slice(1);
  // Of two members with the same name, DuckDB takes the first instead of the last.
  const repeated = names.map((name) => `"${name}":.*"${name}":`);
  const differs = [...repeated, `"${names.at(-1)}": ?(?:${RESPELLED_VALUE})`].join('|');
  return {
    text: `json_extract_string(${subject}, ${quotedText(String(path))})`,
    guards: [matches(subject, PLAIN_JSON), `NOT ${matches(subject, differs)}`],
  };
};

const LOWERINGS: ReadonlyMap<string, NativeLowering> = new Map([
  ['regexp_like', regexpLike],
  ['regexp_extract', regexpExtract],
  ['regexp_extract_all', regexpExtractAll],
  ['regexp_replace', regexpReplace],
  ['url_extract_protocol', urlComponent('^([a-z]*)')],
  ['url_extract_host', urlComponent(String.raw`^[a-z]+://([\w.-]+)`)],
  ['url_extract_port', urlPort],
  ['url_extract_path', urlComponent(String.raw`^(?:[a-z]+://[\w.:-]+)?(/[^?#]*)?`, 'path')],
  ['url_extract_query', urlComponent(String.raw`\?([^#]*)`, 'query')],
  ['url_extract_fragment', urlComponent('#(.*)', 'fragment')],
  ['url_extract_parameter', urlParameter],
  ['json_extract_scalar', jsonScalar],
]);

/** The names of the functions that this fast path covers. */
export const NATIVE_STRING_FUNCTIONS: readonly string[] = [...LOWERINGS.keys()];
