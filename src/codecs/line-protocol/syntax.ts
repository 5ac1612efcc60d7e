/**
 * The delimiters and escapes of line protocol.
 *
 *   measurement[,tag=value …] field=value[,field=value …] [timestamp]
 *
 * A backslash directly before a comma, an equals sign or a space escapes it, regardless of what
 * precedes the backslash: two backslashes and a comma mean a backslash and a comma. Before any
 * other byte a backslash is literal, except before a quote in measurement and field names.
 * InfluxDB's parser follows the same rules.
 */
export const NEWLINE = 0x0a;
export const RETURN = 0x0d;
export const TAB = 0x09;
export const SPACE = 0x20;
export const QUOTE = 0x22;
export const HASH = 0x23;
export const COMMA = 0x2c;
export const EQUALS = 0x3d;
export const BACKSLASH = 0x5c;

/**
 * The dimension given to lines without tags, because a record needs one. Its value is the
 * measurement. InfluxDB uses this name in its own results, and reserves names with a leading
 * underscore.
 */
export const MEASUREMENT_DIMENSION = '_measurement';

/** Whether a value ends before this byte. */
export function isEnd(byte: number | undefined): boolean {
  return (
    byte === COMMA || byte === SPACE || byte === NEWLINE || byte === RETURN || byte === undefined
  );
}

/** The position of the next unescaped occurrence of either byte; `end` if there is none. */
export function findUnescaped(
  bytes: Uint8Array,
  from: number,
  end: number,
  one: number,
  other = one,
): number {
  for (let at = from; at < end; at++) {
    const byte = bytes[at];
    if (byte !== one && byte !== other) continue;
    if (at === from || bytes[at - 1] !== BACKSLASH) return at;
  }
  return end;
}

/** Removes the escapes of a measurement or a field's name. */
export function unescapeName(text: string): string {
  return text.includes('\\') ? text.replace(/\\([,= "])/g, '$1') : text;
}

/** Removes the escapes of a tag's key or value, where quotes mean nothing. */
export function unescapeTag(text: string): string {
  return text.includes('\\') ? text.replace(/\\([,= ])/g, '$1') : text;
}

/** Unescapes a string value whose quotes have been removed. */
export function unescapeString(text: string): string {
  return text.replace(/\\(["\\])/g, '$1');
}
