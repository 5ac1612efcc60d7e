/**
 * Converts values to the cells of a sheet. A value gets one of Excel's own types only if that type
 * holds it exactly. Any other value is a string cell, and no cell is ever a formula.
 *
 *   boolean            always a boolean
 *   integer, bigint    a number if it has at most 15 digits, which is Excel's precision
 *   double             a number unless it is NaN, infinite or subnormal
 *   timestamp, date    a date if it is in whole milliseconds, from 1900-03-01 to 9999-12-31
 */
import { STYLE } from './package-xml.ts';

const DAY_MS = 86_400_000;
/** The time of serial number 0, for all dates from `FIRST_DATE` on. */
const EPOCH_MS = Date.UTC(1899, 11, 30);
/** Spreadsheets disagree about earlier dates, because Excel treats 1900 as a leap year. */
const FIRST_DATE = '1900-03-01';
const WHOLE_MILLISECONDS = /^(\d{4}-\d\d-\d\d)(?: (\d\d:\d\d:\d\d)(?:\.(\d{1,3})0*)?)?$/;
/** Excel reads smaller numbers as zero. */
const NORMAL_DOUBLE_MIN = 2 ** -1022;

/** The characters that XML cannot hold. In Unicode mode, only unpaired surrogates match. */
const NOT_XML = String.raw`[\0-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]`;
/** These are written as `_x001B_`, and so is an underscore that would start such an escape. */
const HEX_ESCAPED = new RegExp(`${NOT_XML}|_(?=x[0-9a-fA-F]{4}(?:_|${NOT_XML}))`, 'gu');
/** XML parsers would turn a literal carriage return into a line feed. */
const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '\r': '&#13;',
};

/** Returns the XML of a cell. `reference` is its position, such as `B7`. */
export function cellXml(reference: string, text: string, type: string): string {
  const content = typedContent(text, type);
  if (content === undefined) return stringCellXml(reference, text, STYLE.string);
  return `<c r="${reference}"${content}</c>`;
}

export function stringCellXml(reference: string, text: string, style: number): string {
  const escaped = text
    .replace(HEX_ESCAPED, (character) => {
      return `_x${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}_`;
    })
    .replace(/[&<>\r]/g, (character) => ENTITIES[character] ?? character);
  const space = /\s/.test(text) ? ' xml:space="preserve"' : '';
  return `<c r="${reference}" s="${style}" t="inlineStr"><is><t${space}>${escaped}</t></is></c>`;
}

/** Returns the remaining attributes and the value of a cell, or undefined if it is a string. */
function typedContent(text: string, type: string): string | undefined {
  switch (type) {
    case 'boolean':
      return ` t="b"><v>${text === 'true' ? 1 : 0}</v>`;
    case 'integer':
    case 'bigint':
      // The default style would display 12 or more digits in scientific notation.
      return /^-?\d{1,15}$/.test(text) ? ` s="${STYLE.integer}"><v>${text}</v>` : undefined;
    case 'double': {
      const value = Number(text);
      const isNormal = Number.isFinite(value) && Math.abs(value) >= NORMAL_DOUBLE_MIN;
      return isNormal || value === 0 ? `><v>${value}</v>` : undefined;
    }
    case 'timestamp':
    case 'date': {
      const days = serialDays(text);
      return days === undefined ? undefined : ` s="${STYLE[type]}"><v>${days}</v>`;
    }
    default:
      return undefined;
  }
}

function serialDays(text: string): number | undefined {
  const [, date, clock = '00:00:00', fraction = ''] = WHOLE_MILLISECONDS.exec(text) ?? [];
  if (date === undefined || date < FIRST_DATE) return undefined;
  return (Date.parse(`${date}T${clock}.${fraction.padEnd(3, '0')}Z`) - EPOCH_MS) / DAY_MS;
}
