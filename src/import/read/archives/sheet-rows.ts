/**
 * Streams the rows of a sheet. Only cells with a value are kept, so neither the position of a cell
 * nor the formatting of empty ones costs memory.
 *
 *   <row r="2"><c r="A2" s="1"><v>46375</v></c><c r="D2" t="s"><v>7</v></c></row>
 *
 * `r` is the position, `s` the style and `t` the type. Without `r`, a row or a cell follows the
 * previous one.
 */
import {
  CSV_COLUMNS_MAX,
  CSV_ROW_BYTES_MAX,
  SHEET_ROWS_MAX,
} from '../../../base/limits/formats.ts';
import {
  type Attributes,
  CellText,
  dateText,
  serialDateMs,
  unescaped,
  type XmlHandler,
  XmlReader,
} from '../../../codecs/xlsx/read/api.ts';
import { isMissing } from '../../infer/column-profile.ts';

/** The data that the sheets of a workbook share. */
export interface SheetContext {
  readonly strings: readonly string[];
  readonly dateStyles: readonly boolean[];
  readonly is1904: boolean;
}

type CellKind = 'number' | 'string' | 'boolean' | 'date' | 'error';

const KINDS: ReadonlyMap<string, CellKind> = new Map([
  ['b', 'boolean'],
  ['d', 'date'],
  ['e', 'error'],
]);

/** A row with at least one value. Rows and columns are numbered from 1. */
export interface SheetRow {
  readonly number: number;
  /** The column of each value, in ascending order. */
  readonly columns: readonly number[];
  readonly values: readonly string[];
  readonly kinds: readonly CellKind[];
}

/** Yields the rows in batches, one for each chunk of the sheet's XML. */
export async function* sheetRows(
  chunks: AsyncIterable<Uint8Array>,
  context: SheetContext,
): AsyncGenerator<readonly SheetRow[]> {
  const handler = new SheetHandler(context);
  const reader = new XmlReader(handler);
  for await (const chunk of chunks) {
    reader.add(chunk);
    while (reader.next());
    yield handler.rows.splice(0);
  }
  reader.end();
  while (reader.next());
  if (handler.isInData) throw new Error('a sheet is truncated');
  yield handler.rows;
}

class SheetHandler implements XmlHandler {
  readonly rows: SheetRow[] = [];
  isInData = false;
  readonly #context: SheetContext;
  readonly #text = new CellText();
  #previousRow = 0;
  #row = 0;
  #column = 0;
  #cell: Attributes | undefined;
  #columns: number[] = [];
  #values: string[] = [];
  #kinds: CellKind[] = [];
  #rowChars = 0;

  constructor(context: SheetContext) {
    this.#context = context;
  }

  open(name: string, attributes: Attributes): void {
    if (name === 'sheetData') this.isInData = true;
    else if (!this.isInData) return;
    else if (name === 'c') this.#openCell(attributes);
    else if (name === 'row') this.#row = Number(attributes.get('r')) || 0;
    else this.#text.open(name);
  }

  text(text: string): void {
    this.#text.add(text);
  }

  close(name: string): void {
    if (!this.isInData) return;
    if (name === 'c') this.#closeCell();
    else if (name === 'row') this.#closeRow();
    else if (name === 'sheetData') this.isInData = false;
    else this.#text.close(name);
  }

  #openCell(attributes: Attributes): void {
    const reference = attributes.get('r') ?? '';
    let column = 0;
    let at = 0;
    // Letters of either case have their position in the alphabet in their lowest five bits.
    while (reference.charCodeAt(at) > 64) column = column * 26 + (reference.charCodeAt(at++) & 31);
    this.#row ||= Number(reference.slice(at)) || this.#previousRow + 1;
    column ||= this.#column + 1;
    if (column <= this.#column) throw new Error(`the cells of row ${this.#row} are out of order`);
    this.#column = column;
    this.#cell = attributes;
  }

  #closeCell(): void {
    const text = this.#text.take();
    const cell = this.#cell;
    this.#cell = undefined;
    if (text === '' || cell === undefined) return;
    const value = this.#valueOf(text, cell);
    if (value === '') return;
    if (value === undefined) {
      throw new Error(`the cell in row ${this.#row}, column ${this.#column} is damaged`);
    }
    if (this.#column > CSV_COLUMNS_MAX) {
      throw new Error(`row ${this.#row} has more than ${CSV_COLUMNS_MAX} columns`);
    }
    this.#rowChars += value.length;
    if (this.#rowChars > CSV_ROW_BYTES_MAX) {
      throw new Error(`row ${this.#row} is longer than ${CSV_ROW_BYTES_MAX / 1024 / 1024} MB`);
    }
    this.#columns.push(this.#column);
    this.#values.push(value);
    this.#kinds.push(this.#kindOf(cell));
  }

  #kindOf(cell: Attributes): CellKind {
    const type = cell.get('t') || 'n';
    if (type !== 'n') return KINDS.get(type) ?? 'string';
    return this.#context.dateStyles[Number(cell.get('s'))] ? 'date' : 'number';
  }

  #closeRow(): void {
    const number = this.#row || this.#previousRow + 1;
    if (!Number.isInteger(number) || number <= this.#previousRow) {
      throw new Error(`row ${number} is out of order`);
    }
    this.#previousRow = number;
    this.#row = this.#column = this.#rowChars = 0;
    if (this.#values.length === 0) return;
    if (number > SHEET_ROWS_MAX) throw new Error(`a sheet has more than ${SHEET_ROWS_MAX} rows`);
    // Formulas that are filled in below the table yield rows with nothing but errors.
    if (this.#kinds.some((kind) => kind !== 'error')) {
      this.rows.push({ number, columns: this.#columns, values: this.#values, kinds: this.#kinds });
    }
    this.#kinds = [];
    this.#columns = [];
    this.#values = [];
  }

  /** Returns an empty string for a cell without a value, and undefined for an invalid one. */
  #valueOf(text: string, cell: Attributes): string | undefined {
    const { strings, dateStyles, is1904 } = this.#context;
    switch (cell.get('t') || 'n') {
      case 'n':
        if (dateStyles[Number(cell.get('s'))]) return dateText(serialDateMs(Number(text), is1904));
        // Workbooks store numbers with excess digits, so convert each to its shortest form.
        return String(Number(text));
      case 's':
        return strings[Number(text)];
      case 'str':
      case 'inlineStr':
        return unescaped(text).trim();
      case 'b':
        return text === '1' || text === '0' ? String(text === '1') : undefined;
      case 'd':
        return dateText(Date.parse(text));
      case 'e':
        return isMissing(text) ? text : '#N/A';
      default:
        return undefined;
    }
  }
}
