/**
 * Writes rows as CSV, in UTF-8 with a line feed after each row.
 *
 *     Time,stream  ──► "Time,stream"     what contains the delimiter or a line break is quoted
 *     Time"stream  ──► "Time\"stream"    quotes and escape characters are escaped, and quoted, too,
 *                                        because some parsers know escapes only within quotes
 *     empty text   ──► ""
 *     NULL         ──►                   or "" if there is no other column: parsers skip empty lines
 */
import type { ResultChunk, VectorView } from '../../../engine/api.ts';
import type { ResultColumn, SqlType, Unload } from '../../analyse/api.ts';
import { scalarWriter } from '../encoding/scalar-writer.ts';
import { PageBuffer, SCALAR_BYTES_MAX } from '../page-buffer.ts';
import type { FileEncoder, FileFormat } from './files-task.ts';
import { GzipMember } from './gzip-member.ts';
import { valueText } from './value-text.ts';

/** Writes a value followed by the delimiter. */
type Put = (out: PageBuffer, row: number) => void;

export type CsvOptions = Pick<Unload, 'delimiter' | 'escapedBy' | 'hasHeader' | 'isCompressed'>;

/** Bytes that are encoded before they are compressed and written. */
const BLOCK_BYTES = 512 * 1024;
const LINE_FEED = 0x0a;
const ASCII_MAX = 0x7f;
const QUOTES = '""';
/** Characters that occur in numbers, times and truth values. */
const IN_SCALARS = /[0-9A-Za-z+\-.: ]/;

export class CsvFormat implements FileFormat<readonly Put[]> {
  readonly #columns: readonly ResultColumn[];
  readonly #options: CsvOptions;
  readonly #texts: CsvStringWriter;

  constructor(columns: readonly ResultColumn[], options: CsvOptions) {
    this.#columns = columns;
    this.#options = options;
    this.#texts = new CsvStringWriter(options);
  }

  bind(chunk: ResultChunk): readonly Put[] {
    return this.#columns.map(({ type }, at) => this.#put(chunk.column(at), type));
  }

  open(): FileEncoder<readonly Put[]> {
    const file = new CsvFile(this.#options.isCompressed);
    if (this.#options.hasHeader) {
      const { delimiter } = this.#options;
      const names = this.#columns.map(({ name }) => this.#texts.escaped(name));
      file.addText(`${names.join(delimiter)}\n`);
    }
    return file;
  }

  #put(view: VectorView, type: SqlType): Put {
    const put = this.#putValue(view, type);
    if (view.allValid) return put;
    const nothing = this.#columns.length === 1 ? QUOTES : '';
    return (out, row) => {
      if (view.isNull(row)) this.#texts.putPlain(out, nothing);
      else put(out, row);
    };
  }

  #putValue(view: VectorView, type: SqlType): Put {
    const texts = this.#texts;
    const { delimiter, escapedBy } = this.#options;
    const putScalar = IN_SCALARS.test(delimiter + escapedBy) ? undefined : scalarWriter(view, type);
    if (putScalar === undefined) {
      const text = valueText(view, type);
      return (out, row) => texts.put(out, text(row));
    }
    const end = delimiter.charCodeAt(0);
    return (out, row) => {
      out.reserve(SCALAR_BYTES_MAX);
      putScalar(out, row);
      out.bytes[out.at++] = end;
    };
  }
}

/** Writes strings, quoting and escaping them where necessary. */
class CsvStringWriter {
  readonly #delimiter: string;
  /** For each ASCII character whether a text with it has to be quoted. */
  readonly #isSpecial = new Uint8Array(ASCII_MAX + 1);
  readonly #special: RegExp;
  readonly #escaped: RegExp;
  readonly #replacement: string;

  constructor({ delimiter, escapedBy }: CsvOptions) {
    this.#delimiter = delimiter;
    const special = `${delimiter}${escapedBy}"\n\r`;
    for (const character of special) this.#isSpecial[character.charCodeAt(0)] = 1;
    this.#special = new RegExp(`[${classOf(special)}]`);
    this.#escaped = new RegExp(`[${classOf(`${escapedBy}"`)}]`, 'g');
    this.#replacement = `${escapedBy === '$' ? '$$' : escapedBy}$&`;
  }

  escaped(text: string): string {
    if (text === '') return QUOTES;
    if (!this.#special.test(text)) return text;
    return `"${text.replace(this.#escaped, this.#replacement)}"`;
  }

  put(out: PageBuffer, text: string): void {
    out.reserve(text.length + 1);
    const { bytes, at } = out;
    const special = this.#isSpecial;
    let i = 0;
    for (; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code > ASCII_MAX || special[code] === 1) break;
      bytes[at + i] = code;
    }
    if (i === text.length && i > 0) {
      bytes[at + i] = this.#delimiter.charCodeAt(0);
      out.at = at + i + 1;
    } else this.putPlain(out, this.escaped(text));
  }

  /** Writes the text as it is, and the delimiter. */
  putPlain(out: PageBuffer, text: string): void {
    const plain = text + this.#delimiter;
    out.reserve(Buffer.byteLength(plain));
    out.at += out.bytes.write(plain, out.at, 'utf8');
  }
}

/** The characters as part of a regular expression's character class. */
function classOf(characters: string): string {
  return characters.replace(/[^A-Za-z0-9]/g, (each) => {
    return `\\x${each.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
}

class CsvFile implements FileEncoder<readonly Put[]> {
  readonly #gzip: GzipMember | undefined;
  #out = new PageBuffer({ bytesMax: BLOCK_BYTES, bytesExpected: 0 });
  #ready: Uint8Array[] = [];

  constructor(isCompressed: boolean) {
    this.#gzip = isCompressed ? new GzipMember() : undefined;
  }

  get heldBytes(): number {
    return this.#out.bytes.length;
  }

  addText(text: string): void {
    this.#out.reserve(Buffer.byteLength(text));
    this.#out.at += this.#out.bytes.write(text, this.#out.at, 'utf8');
  }

  add(puts: readonly Put[], from: number, until: number): void {
    const out = this.#out;
    for (let row = from; row < until; row++) {
      for (let i = 0; i < puts.length; i++) puts[i]!(out, row);
      // The end of the line takes the place of the last delimiter.
      out.bytes[out.at - 1] = LINE_FEED;
      if (out.at >= BLOCK_BYTES) this.#encode();
    }
  }

  flush(): void {
    this.#encode();
    this.#out = new PageBuffer({ bytesMax: BLOCK_BYTES, bytesExpected: 0 });
  }

  take(): readonly Uint8Array[] {
    const ready = this.#ready;
    this.#ready = [];
    return ready;
  }

  end(): void {
    this.#encode();
    if (this.#gzip) this.#ready.push(...this.#gzip.end());
  }

  #encode(): void {
    const out = this.#out;
    if (out.at === 0) return;
    const bytes = out.bytes.subarray(0, out.at);
    out.at = 0;
    if (this.#gzip) this.#ready.push(...this.#gzip.add(bytes));
    // The buffer is used again before these bytes are written.
    else this.#ready.push(Buffer.from(bytes));
  }
}
