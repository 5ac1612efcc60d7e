/** Reads the strings of a workbook, which are either shared between cells or stored in a cell. */
import { WORKBOOK_STRINGS_MAX, XML_TOKEN_CHARS_MAX } from '../../../base/limits/formats.ts';
import { readXml } from './xml-reader.ts';

/** Collects the text in `<v>` and `<t>` elements, except for phonetic guides (`<rPh>`). */
export class CellText {
  #text = '';
  #isInText = false;
  #isPhonetic = false;

  open(name: string): void {
    if (name === 't' || name === 'v') this.#isInText = true;
    else if (name === 'rPh') this.#isPhonetic = true;
    // An inline string replaces the cached value that some programs write before it.
    else if (name === 'is') this.#text = '';
  }

  close(name: string): void {
    if (name === 't' || name === 'v') this.#isInText = false;
    else if (name === 'rPh') this.#isPhonetic = false;
  }

  add(text: string): void {
    if (!this.#isInText || this.#isPhonetic) return;
    this.#text += text;
    if (this.#text.length <= XML_TOKEN_CHARS_MAX) return;
    throw new Error(`it has a value of more than ${XML_TOKEN_CHARS_MAX / 1024 / 1024} MB`);
  }

  /** Returns the text so far, and starts a new one. */
  take(): string {
    const text = this.#text;
    this.#text = '';
    return text;
  }
}

/** Expands `_x000D_`, which stands for a character that XML cannot hold. */
export function unescaped(text: string): string {
  if (!text.includes('_x')) return text;
  return text.replace(/_x([0-9a-fA-F]{4})_/g, (_, hex) => String.fromCharCode(Number(`0x${hex}`)));
}

export async function readSharedStrings(
  chunks: AsyncIterable<Uint8Array>,
): Promise<readonly string[]> {
  const strings: string[] = [];
  const cell = new CellText();
  await readXml(chunks, {
    open: (name) => cell.open(name),
    text: (text) => cell.add(text),
    close(name) {
      if (name !== 'si') return cell.close(name);
      if (strings.push(unescaped(cell.take()).trim()) <= WORKBOOK_STRINGS_MAX) return;
      throw new Error(`it has more than ${WORKBOOK_STRINGS_MAX} strings; save its sheet as CSV`);
    },
  });
  return strings;
}
