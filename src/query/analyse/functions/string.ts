/** String functions. Positions start at 1 and count code points. */
import { quotedText } from '../../../base/text/sql-quotes.ts';
import { arrayOf, physicalType, type SqlType, VARCHAR } from '../types.ts';
import { joinText } from './array.ts';
import { castText } from './casts.ts';
import { sameAs, scalars, sql } from './define.ts';
import { concatenated } from './operators.ts';
import type { FunctionOverload, SqlTextOf } from './overload.ts';
import { sizeArgument, withExactMemoryCheck, withMemoryCheck } from './sizes.ts';
import {
  applyLambda,
  bound,
  boundAll,
  boundBoth,
  freshName,
  raise,
  raiseComputed,
  writtenNumber,
} from './sql-text.ts';

/**
 * The whitespace characters of Java's Character.isWhitespace. DuckDB's trim removes only spaces.
 */
const WHITESPACE = quotedText(
  '\t\n\u000b\f\r\u001c\u001d\u001e\u001f \u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006' +
    '\u2008\u2009\u200a\u2028\u2029\u205f\u3000',
);

/** Maximum length of a padded string. A longer one would not fit on a result page anyway. */
const PAD_LENGTH_MAX = 1_048_576;

/** DuckDB builds the whitespace set for each row, so strings that need no trimming bypass it. */
const trimWith =
  (call: string): SqlTextOf =>
  ([text = '']) =>
    bound(text, (s) => {
      const ends = [s, `right(${s}, 1)`].map((end) => `unicode(${end}) BETWEEN 33 AND 5759`);
      return `CASE WHEN ${ends.join(' AND ')} THEN ${s} ELSE ${call}(${s}, ${WHITESPACE}) END`;
    });

const padWith =
  (call: string): SqlTextOf =>
  ([s, size = '', padding = ''], types) =>
    boundBoth(size, padding, (n, p) => {
      const range = raise('Target length must be in the range [0..2147483647]', 'VARCHAR');
      const large = raise(`Target length must not exceed ${PAD_LENGTH_MAX}`, 'VARCHAR');
      const empty = raise('Padding string must not be empty', 'VARCHAR');
      const length = sizeArgument(n, `${n} <= ${PAD_LENGTH_MAX}`);
      const padded = `${call}(${s}, CAST(${length} AS INTEGER), ${p})`;
      return (
        `CASE WHEN ${n} < 0 OR ${n} > 2147483647 THEN ${range} ` +
        `WHEN ${n} > ${PAD_LENGTH_MAX} THEN ${large} WHEN ${p} = '' THEN ${empty} ` +
        `ELSE ${withMemoryCheck(`${length} * strlen(${p}) // length(${p})`, padded, types.result)} END`
      );
    });

/**
 * The text from `start`, which counts from the end if it is negative. The result is empty if
 * `start` is outside the text.
 */
const substr: SqlTextOf = (args) => {
  // For positive positions, DuckDB's built-in function behaves the same.
  if (args.slice(1).every((text) => /^[1-9]\d{0,8}$/.test(writtenNumber(text) ?? ''))) {
    return `substring(${args.join(', ')})`;
  }
  return boundAll(args, ([s = '', at = '', count]) => {
    const outside = `${at} = 0 OR ${at} > length(${s}) OR ${at} < -length(${s})`;
    const rest = count === undefined ? '' : `, greatest(${count}, 0)`;
    const missing = `WHEN ${s} IS NULL OR ${count ?? at} IS NULL THEN NULL`;
    return `CASE ${missing} WHEN ${outside} THEN '' ELSE substring(${s}, ${at}${rest}) END`;
  });
};

const codepoint: SqlTextOf = ([text = '']) =>
  bound(text, (s) => {
    const failure = raise('Input string must be a single character string');
    return `CASE WHEN length(${s}) <> 1 THEN ${failure} ELSE unicode(${s}) END`;
  });

const character: SqlTextOf = ([code = '']) =>
  bound(code, (n) => {
    const failure = raiseComputed(`'Not a valid Unicode code point: ' || ${n}`, 'VARCHAR');
    const invalid = `${n} < 0 OR ${n} > 1114111 OR ${n} BETWEEN 55296 AND 57343`;
    return `CASE WHEN ${invalid} THEN ${failure} ELSE chr(CAST(${n} AS INTEGER)) END`;
  });

const replaceText: SqlTextOf = (args, { result }) =>
  boundAll(args, ([s = '', from = '', to = '']) => {
    const most = `strlen(${s}) // strlen(${from}) * strlen(${to}) + strlen(${s})`;
    const found = `(strlen(${s}) - strlen(replace(${s}, ${from}, ''))) // strlen(${from})`;
    const exact = `${found} * strlen(${to}) + strlen(${s})`;
    const replaced = withExactMemoryCheck(most, exact, `replace(${s}, ${from}, ${to})`, result);
    return `CASE WHEN ${from} = '' THEN fn_replace_empty(${s}, ${to}) ELSE ${replaced} END`;
  });

const splitText: SqlTextOf = ([text, delimiter = ''], types) =>
  bound(delimiter, (d) => {
    const failure = raise('The delimiter may not be the empty string', physicalType(types.result));
    return `CASE WHEN ${d} = '' THEN ${failure} WHEN ${d} <> '' THEN string_split(${text}, ${d}) END`;
  });

const splitPart: SqlTextOf = (args) =>
  boundAll(args, ([whole = '', delimiter = '', n = '']) => {
    const failure = raise('Index must be greater than zero', 'VARCHAR');
    // An empty delimiter splits the text into characters, so an empty text has no parts.
    const first = `CASE WHEN ${delimiter} <> '' AND ${n} = 1 THEN '' END`;
    return (
      `CASE WHEN ${n} <= 0 THEN ${failure} WHEN ${whole} = '' THEN ${first} ` +
      `WHEN ${delimiter} IS NOT NULL THEN string_split(${whole}, ${delimiter})[${n}] END`
    );
  });

/** Java and DuckDB differ for ß, which DuckDB turns into ẞ. Here it stays as it is. */
const upperText: SqlTextOf = ([text = '']) =>
  bound(text, (x) => {
    const piece = freshName('piece', x);
    const pieces = `list_transform(string_split(${x}, 'ß'), lambda ${piece}: upper(${piece}))`;
    return `CASE WHEN contains(${x}, 'ß') THEN array_to_string(${pieces}, 'ß') ELSE upper(${x}) END`;
  });

const TEXTS_JOINED = { arguments: [arrayOf(VARCHAR), VARCHAR], result: VARCHAR };

/** Joins a list of strings, without its NULLs. */
export const joinedTexts: SqlTextOf = (args, _, context) => joinText(args, TEXTS_JOINED, context);

const concatWith: SqlTextOf = ([separator = '', ...texts], types, context) => {
  const isList = types.arguments[1]?.kind === 'array';
  const list = isList ? texts[0]! : `list_value(${texts.join(', ')})`;
  return joinedTexts([list, separator], types, context);
};

/** The letters by which fn_format knows the types whose physical values it needs. */
const FORMATTED: Readonly<Partial<Record<SqlType['kind'], string>>> = {
  integer: 'i',
  bigint: 'i',
  double: 'd',
  boolean: 'b',
  timestamp: 't',
  date: 'D',
};

const formatText: SqlTextOf = ([template = '', ...values], types) => {
  const tagged = values.map((value, at) => {
    const type = types.arguments[at + 1]!;
    const letter = FORMATTED[type.kind];
    const text = letter ? `CAST(${value} AS VARCHAR)` : castText(value, type, VARCHAR);
    return `'${letter ?? 's'}' || ${text}`;
  });
  return `fn_format(${template}, CAST(list_value(${tagged.join(', ')}) AS VARCHAR[]))`;
};

const padded = (name: 'lpad' | 'rpad', example: string) => ({
  doc: 'Pads to a length, or cuts to it, keeping the left part.',
  example,
  errors: [
    'Target length must be in the range [0..2147483647]',
    'Padding string must not be empty',
  ],
  lower: sql(padWith(name)),
});

const building = scalars({
  'chr(bigint) -> varchar': {
    doc: 'The character of a code point.',
    example: 'chr(65) → A',
    errors: ['Not a valid Unicode code point: n'],
    lower: sql(character),
  },
  'codepoint(varchar) -> integer': {
    doc: 'The code point of a single character.',
    example: "codepoint('A') → 65",
    lower: sql(codepoint),
  },
  'concat(varchar, varchar, varchar...) -> varchar': {
    doc: 'Joins the texts.',
    example: "concat('a', 'b', 'c') → abc",
    lower: sql(concatenated),
  },
  concat_ws: {
    signatures: [
      '(varchar, varchar, varchar...) -> varchar',
      '(varchar, array(varchar)) -> varchar',
    ],
    doc: 'Joins the texts with the first one between them. NULLs among them are left out.',
    example: "concat_ws('-', 'a', NULL, 'b') → a-b",
    nulls: 'called',
    lower: sql(concatWith),
  },
  'format<ANY printable>(varchar, ANY, ANY...) -> varchar': {
    doc: "Fills a template in the notation of Java's Formatter: %s, %b, %d, %x, %o, %f, %e, %g and %t, with positions, flags, widths and precisions. The result has at most 65,536 characters.",
    example: "format('%s: %05.1f', 'a', 2.25) → a: 002.3",
    nulls: 'called',
    errors: ['Invalid format string: …'],
    lower: sql(formatText),
  },
  'translate(varchar, varchar, varchar) -> varchar': {
    doc: 'Replaces each character of the second text by the one at its position in the third, or removes it if there is none.',
    example: "translate('a-b_c', '-_', '.') → a.bc",
    lower: sameAs('translate'),
  },
  'lpad(varchar, bigint, varchar) -> varchar': padded('lpad', "lpad('7', 3, '0') → 007"),
  'rpad(varchar, bigint, varchar) -> varchar': padded('rpad', "rpad('7', 3, '0') → 700"),
  'lower(varchar) -> varchar': { doc: 'The text in lower case.', lower: sameAs('lower') },
  'upper(varchar) -> varchar': {
    doc: 'The text in upper case.',
    example: "upper('ab') → AB",
    lower: sql(upperText),
  },
  'reverse(varchar) -> varchar': {
    doc: 'The characters from last to first.',
    example: "reverse('abc') → cba",
  },
  'normalize(varchar, varchar) -> varchar': {
    doc: 'The text in a Unicode normal form, which is NFC if the call does not name NFD, NFKC or NFKD.',
  },
  'trim(varchar) -> varchar': {
    doc: 'Removes white space at both ends.',
    lower: sql(trimWith('trim')),
  },
  'trim(varchar, varchar) -> varchar': {
    doc: 'Removes the characters of the second text at both ends.',
    lower: sameAs('trim'),
  },
  'ltrim(varchar) -> varchar': {
    doc: 'Removes white space at the beginning.',
    lower: sql(trimWith('ltrim')),
  },
  'ltrim(varchar, varchar) -> varchar': {
    doc: 'Removes the characters of the second text at the beginning.',
    lower: sameAs('ltrim'),
  },
  'rtrim(varchar) -> varchar': {
    doc: 'Removes white space at the end.',
    lower: sql(trimWith('rtrim')),
  },
  'rtrim(varchar, varchar) -> varchar': {
    doc: 'Removes the characters of the second text at the end.',
    lower: sameAs('rtrim'),
  },
});

const searching = scalars({
  'length(varchar) -> bigint': { doc: 'The number of characters.', lower: sameAs('length') },
  'starts_with(varchar, varchar) -> boolean': {
    doc: 'Whether the first text begins with the second.',
    example: "starts_with('hello', 'he') → true",
    lower: sameAs('starts_with'),
  },
  'strpos(varchar, varchar) -> bigint': {
    doc: 'The position of the first occurrence, 0 if there is none.',
    example: "strpos('hello', 'l') → 3",
    lower: sameAs('strpos'),
  },
  'strpos(varchar, varchar, bigint) -> bigint': {
    doc: 'The position of the n-th occurrence, 0 if there is none.',
    example: "strpos('hello', 'l', 2) → 4",
    errors: ["'instance' must be a positive number."],
  },
  'strrpos(varchar, varchar) -> bigint': {
    doc: 'The position of the last occurrence, 0 if there is none.',
    example: "strrpos('hello', 'l') → 4",
    lower: sql(([text, search]) => `fn_strrpos(${text}, ${search}, CAST(1 AS BIGINT))`),
  },
  'strrpos(varchar, varchar, bigint) -> bigint': {
    doc: 'The position of the n-th occurrence from the end, 0 if there is none.',
    errors: ["'instance' must be a positive number."],
  },
  'position(varchar, varchar) -> bigint': {
    doc: 'position(part IN text): the position of the first occurrence, 0 if there is none.',
    lower: sql(([part, text]) => `strpos(${text}, ${part})`),
  },
  'hamming_distance(varchar, varchar) -> bigint': {
    doc: 'The number of positions where two texts of the same length differ.',
    example: "hamming_distance('karolin', 'kathrin') → 3",
    errors: ['The input strings to hamming_distance function must have the same length'],
  },
  'levenshtein_distance(varchar, varchar) -> bigint': {
    doc: 'The number of single-character edits that turn one text into the other.',
    example: "levenshtein_distance('kitten', 'sitting') → 3",
    errors: ['The combined inputs for Levenshtein distance are too large'],
  },
});

const cutting = scalars({
  'replace(varchar, varchar) -> varchar': {
    doc: 'Removes all occurrences of the second text.',
    example: "replace('a-b', '-') → ab",
    lower: sql(([text, search]) => `replace(${text}, ${search}, '')`),
  },
  'replace(varchar, varchar, varchar) -> varchar': {
    doc: 'Replaces all occurrences of the second text by the third.',
    example: "replace('aa', 'a', 'b') → bb",
    lower: sql(replaceText),
  },
  'split(varchar, varchar) -> array(varchar)': {
    doc: 'The parts between delimiters, empty ones included.',
    example: "split('a,b,,c', ',') → [a, b, , c]",
    errors: ['The delimiter may not be the empty string'],
    lower: sql(splitText),
  },
  'split(varchar, varchar, bigint) -> array(varchar)': {
    doc: 'The parts between delimiters, at most n of them. The last one contains the rest.',
    example: "split('a,b,c', ',', 2) → [a, b,c]",
    errors: ['Limit must be positive', 'The delimiter may not be the empty string'],
  },
  'split_part(varchar, varchar, bigint) -> varchar': {
    doc: 'The n-th part between delimiters, NULL if there are fewer.',
    example: "split_part('a-b-c', '-', 2) → b",
    errors: ['Index must be greater than zero'],
    lower: sql(splitPart),
  },
  'substr, substring': {
    signatures: ['(varchar, bigint) -> varchar', '(varchar, bigint, bigint) -> varchar'],
    doc: 'The part from a position, which counts from the end if it is negative, with at most a number of characters.',
    example: "substr('hello', 2, 3) → ell",
    lower: sql(substr),
  },
});

export const stringFunctions: readonly FunctionOverload[] = [...building, ...searching, ...cutting];

/** Components of URLs. They are NULL for a string that is not a URL. */
export const urlFunctions = scalars({
  'url_extract_protocol(varchar) -> varchar': { doc: 'The protocol, as https.' },
  'url_extract_host(varchar) -> varchar': { doc: 'The host.' },
  'url_extract_path(varchar) -> varchar': { doc: 'The path, its escapes resolved.' },
  'url_extract_query(varchar) -> varchar': {
    doc: 'What follows the question mark, its escapes resolved.',
  },
  'url_extract_fragment(varchar) -> varchar': {
    doc: 'What follows the number sign, its escapes resolved.',
  },
  'url_extract_port(varchar) -> bigint': { doc: 'The port; NULL if the URL has none.' },
  'url_extract_parameter(varchar, varchar) -> varchar': {
    doc: 'The value of the first parameter of a name; NULL if there is none.',
  },
  'url_encode(varchar) -> varchar': {
    doc: 'Escapes characters that have a meaning in URLs, and writes blanks as plus signs.',
    example: "url_encode('a b&c') → a+b%26c",
  },
  'url_decode(varchar) -> varchar': {
    doc: 'Decodes escapes, and turns plus signs into blanks.',
    errors: ['URLDecoder: Illegal hex characters in escape (%) pattern'],
  },
});

const GROUP_ERRORS = ['Pattern has N groups. Cannot access group M', 'Group cannot be negative'];

const ofWholeMatch = (name: string) =>
  sql(([text, pattern]) => `${name}(${text}, ${pattern}, CAST(0 AS BIGINT))`);

/**
 * regexp_replace with a lambda: joins the parts between the matches with the lambda's results for
 * the groups of each match, in turn. There is one part more than there are matches.
 */
const replaceWithLambda = sql(([text = '', pattern = '', lambda = '']) =>
  boundBoth(text, pattern, (s, p) => {
    const groups = `fn_regexp_groups(${s}, ${p})`;
    const found = freshName('groups', lambda);
    const made = applyLambda(lambda, [found]);
    const replaced = `list_transform(${groups}, lambda ${found}: coalesce(${made}, ''))`;
    const zipped = `list_zip(fn_regexp_split(${s}, ${p}), ${replaced})`;
    const woven = `list_transform(${zipped}, lambda pair_1: pair_1[1] || coalesce(pair_1[2], ''))`;
    return `CASE WHEN ${s} IS NULL OR ${p} IS NULL THEN NULL ELSE array_to_string(${woven}, '') END`;
  }),
);

/** Regular expressions in Java's syntax (base/text/java-regexp.ts). */
export const regexpFunctions: readonly FunctionOverload[] = scalars({
  'regexp_like(varchar, varchar) -> boolean': {
    doc: 'Whether the pattern occurs in the text.',
    example: "regexp_like('example', 'ex') → true",
  },
  'regexp_count(varchar, varchar) -> bigint': {
    doc: 'The number of matches.',
    example: "regexp_count('example', 'e') → 2",
  },
  'regexp_extract(varchar, varchar) -> varchar': {
    doc: 'The first match, NULL if there is none.',
    example: "regexp_extract('example expect', 'ex\\w') → exa",
    lower: ofWholeMatch('fn_regexp_extract'),
  },
  'regexp_extract(varchar, varchar, bigint) -> varchar': {
    doc: 'A group of the first match.',
    errors: GROUP_ERRORS,
  },
  'regexp_extract_all(varchar, varchar) -> array(varchar)': {
    doc: 'All matches.',
    lower: ofWholeMatch('fn_regexp_extract_all'),
  },
  'regexp_extract_all(varchar, varchar, bigint) -> array(varchar)': {
    doc: 'A group of every match.',
    errors: GROUP_ERRORS,
  },
  'regexp_replace(varchar, varchar) -> varchar': {
    doc: 'Removes all matches.',
    lower: sql(([text, pattern]) => `fn_regexp_replace(${text}, ${pattern}, '')`),
  },
  'regexp_replace(varchar, varchar, varchar) -> varchar': {
    doc: 'Replaces all matches. In the replacement, $1 stands for a group, and so does a name in braces after $.',
    errors: ['Illegal replacement sequence: …'],
  },
  'regexp_replace(varchar, varchar, (array(varchar)) -> varchar) -> varchar': {
    doc: 'Replaces each match by the result of the lambda for its groups.',
    example: "regexp_replace('example', '(\\w)', x -> upper(x[1])) → EXAMPLE",
    lower: replaceWithLambda,
  },
  'regexp_split(varchar, varchar) -> array(varchar)': {
    doc: 'The parts between matches.',
    example: "regexp_split('example', 'x') → [e, ample]",
  },
});
