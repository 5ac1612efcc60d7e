/**
 * The vocabulary of InfluxDB's annotated CSV: what a data type such as `long`, `tag` or
 * `dateTime:2006-01-02` declares, and how its cells are converted to canonical notation.
 */
import type { DeclaredColumn } from '../read/rows.ts';

export interface InfluxType extends Omit<DeclaredColumn, 'source'> {
  readonly convert?: ((cell: string) => string) | undefined;
}

/** In files for `influx write`, a space instead of a comma may follow the keyword. */
const ANNOTATION = /^#(datatype|group|default|constant|timezone)(?: +(.*))?$/;
const TYPE =
  /^(?:measurement|tag|field|ignored?|string|double|long|unsignedLong|boolean|duration|base64Binary|dateTime|time)(?::|$)/;
/** The fields of a Go time layout, in the order of ISO 8601. */
const LAYOUT_FIELDS = ['2006', '01', '02', '15', '04', '05'];

export function isAnnotation(first: string | null | undefined): boolean {
  const [, keyword, rest] = ANNOTATION.exec(first ?? '') ?? [];
  if (keyword === undefined || rest === undefined) return keyword !== undefined;
  // Other files have comments that start with the same words.
  if (keyword === 'group') return /^(?:true|false)$/.test(rest);
  return keyword === 'datatype' || keyword === 'constant' ? TYPE.test(rest) : false;
}

/** Splits an annotation into its keyword and its values, which line up with the columns. */
export function parseAnnotation(cells: readonly (string | null)[]) {
  const [, keyword, rest = ''] = ANNOTATION.exec(cells[0] ?? '') ?? [];
  if (keyword === undefined) return undefined;
  return { keyword, values: [rest, ...cells.slice(1)].map((cell) => cell?.trim() ?? '') };
}

/** Whether a header cell uses the shorthand `name|type` or `name|type|default`. */
export function isTypedName(cell: string): boolean {
  return TYPE.test(cell.split('|')[1] ?? '');
}

export function annotatedName(cell: string): string {
  return (isTypedName(cell) ? cell.slice(0, cell.indexOf('|')) : cell).trim();
}

/** `zone` is the UTC offset of timestamps that have none, such as `-0500`. */
export function influxType(datatype: string, zone: string): InfluxType {
  const [name, format = ''] = datatype.split(/:(.*)/);
  switch (name) {
    case 'measurement':
      return { type: 'varchar', role: 'measure_name' };
    case 'tag':
      return { type: 'varchar', role: 'dimension' };
    case 'field':
      return {
        role: 'measure',
        convert: (cell) => cell.replace(/^(-?\d+)[iu]$|^"(.*)"$/s, '$1$2'),
      };
    case 'string':
    case 'base64Binary':
      return { type: 'varchar' };
    case 'double':
      return { type: 'double', convert: numberConverter(format) };
    case 'long':
    case 'unsignedLong':
      return { type: 'bigint', convert: numberConverter(format.replace(/^strict/, '')) };
    case 'boolean':
      return { type: 'boolean', convert: booleanConverter(format) };
    case 'dateTime':
    case 'time':
      return format.startsWith('RFC3339')
        ? { type: 'timestamp', role: 'time', convert: (cell) => cell.trim() }
        : { role: 'time', convert: timeConverter(format, zone) };
    default:
      return {};
  }
}

/** The format is the decimal separator, followed by the characters to remove. */
function numberConverter([mark, ...ignored]: string): (cell: string) => string {
  if (mark === undefined) return (cell) => cell.trim();
  const plain = (character: string) => (ignored.includes(character) ? '' : character);
  return (cell) => Array.from(cell.trim(), (each) => (each === mark ? '.' : plain(each))).join('');
}

/** The format lists the words for true and for false, as in `y,Y:n,N`. */
function booleanConverter(format: string): (cell: string) => string {
  const words = format || 't,T,true,True,TRUE,y,Y,yes,1:f,F,false,False,FALSE,n,N,no,0';
  const [yes = [], no = []] = words.split(':').map((list) => list.split(',').filter(Boolean));
  return (cell) => {
    const word = cell.trim();
    if (yes.includes(word) || no.includes(word)) return String(yes.includes(word));
    // An empty list stands for all other words.
    return yes.length === 0 || no.length === 0 ? String(yes.length === 0) : word;
  };
}

/** Converts the numeric Go layouts. Timestamps in other layouts are recognised by their values. */
function timeConverter(layout: string, zone: string): (cell: string) => string {
  const tokens = layout.split(new RegExp(`(${LAYOUT_FIELDS.join('|')})`));
  const fields = tokens.filter((_, at) => at % 2 === 1);
  const isNumeric = tokens.every((token, at) => at % 2 === 1 || /^[-/.: T_]*$/.test(token));
  if (!isNumeric || !LAYOUT_FIELDS.slice(0, 3).every((field) => fields.includes(field))) {
    return (cell) => cell.trim();
  }
  const source = tokens.map((token, at) => (at % 2 === 1 ? `(\\d{${token.length}})` : token));
  const pattern = new RegExp(`^${source.join('')}$`);
  return (cell) => {
    const found = pattern.exec(cell.trim());
    if (found === null) return cell;
    const values = LAYOUT_FIELDS.map((field) =>
      fields.includes(field) ? found[fields.indexOf(field) + 1] : '00',
    );
    return `${values.slice(0, 3).join('-')}T${values.slice(3).join(':')}${zone}`;
  };
}
