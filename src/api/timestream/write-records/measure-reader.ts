/**
 * The part of the fast reader that parses MeasureValues, which make up most of a request.
 *
 * Each element is first compared with the spellings that have followed its predecessor before
 * (measure-graph.ts). On a match, only the value needs parsing. Otherwise the element is scanned
 * and its spelling cached.
 */

import { MEASURE_NAME_BYTES_MAX, MEASURE_VALUE_BYTES_MAX } from '../../../base/limits/write.ts';
import { readShortDouble } from '../../../base/numbers/double-text.ts';
import { DOUBLE, MULTI, readValue, typeCode, VARCHAR } from '../../../ingest/api.ts';
import {
  ByteCursor,
  byLength,
  COMMA,
  LEFT_BRACE,
  LEFT_BRACKET,
  QUOTE,
  RIGHT_BRACE,
  RIGHT_BRACKET,
} from './byte-cursor.ts';
import { ByteTemplate } from './byte-template.ts';
import { DecodedWrite } from './decoded-write.ts';
import { type ElementTemplate, MeasureGraph, type MeasureNode } from './measure-graph.ts';
import { NameCache } from './name-cache.ts';
import { RecordTemplates } from './record-template.ts';

/** Longer spellings of a measure are not remembered: a name has at most 256 bytes. */
const TEMPLATE_BYTES_MAX = 512;

/** `Name` and `Type` have the same length, and differ in their first letter. */
const NAME_MEMBER = byLength(['Name']);
const VALUE_AND_TYPE_MEMBERS = byLength(['Value', 'Type']);
const LETTER_N = 0x4e;

const NO_REQUEST = new DecodedWrite();

interface ScannedElement {
  name: string;
  type: number;
  start: number;
  end: number;
  escaped: boolean;
}

export class MeasureReader extends ByteCursor {
  protected readonly names = new NameCache();
  protected decoded = NO_REQUEST;
  protected readonly templates = new RecordTemplates();
  readonly #graph = new MeasureGraph();
  /** The elements of the current list, followed by those of longer, earlier lists. */
  readonly #path: MeasureNode[] = [];
  /** The element just scanned. `start` and `end` are those of its value, and 0 until it is seen. */
  readonly #element: ScannedElement = { name: '', type: 0, start: 0, end: 0, escaped: false };
  readonly #target = { cells: NO_REQUEST.cells, cell: 0, type: 0 };

  /** Consumes the list. Returns false when it does not have the plain form. */
  protected measureValues(row: number): boolean {
    if (this.bytes[this.at] !== LEFT_BRACKET) return false;
    this.at++;
    this.decoded.cellStart[row] = this.decoded.cellCount;
    const path = this.#path;
    let length = 0;
    for (let node = this.#graph.start; ; path[length++] = node) {
      let next = this.#matched(node);
      if (next === undefined) {
        const from = this.at;
        this.skipSpace();
        if (this.bytes[this.at] === RIGHT_BRACKET) break;
        next = this.#scanned(node, from);
        if (next === undefined) return false;
      }
      node = next;
    }
    this.at++;
    this.decoded.measures[row] = this.#graph.shapeOf(path, length);
    return true;
  }

  /** The node after this element, if its spelling has followed `node` before. */
  #matched(node: MeasureNode): MeasureNode | undefined {
    const { successors: templates } = node;
    for (let i = 0; i < templates.length; i++) {
      const template = templates[i]!;
      if (!template.before.matches(this.view, this.bytes.length, this.at)) continue;
      const start = this.at + template.before.length;
      const end = this.plainStringEnd(start);
      if (end < 0 || !template.after.matches(this.view, this.bytes.length, end)) continue;
      const { type } = template.node;
      if (!this.#value(type, start, end)) return undefined;
      this.at = end + template.after.length;
      if (i > 0) {
        templates[i] = templates[0]!;
        templates[0] = template;
      }
      return template.node;
    }
    return undefined;
  }

  /** The slow path, which scans. `from` is the position after the last element or the bracket. */
  #scanned(node: MeasureNode, from: number): MeasureNode | undefined {
    if (node.id !== 0 && !this.take(COMMA)) return undefined;
    const element = this.#element;
    if (!this.#scanElement()) return undefined;
    const next = this.#graph.nodeOf(element.name, element.type);
    if (element.escaped) return this.#escapedText(element.type) ? next : undefined;
    const { start, end } = element;
    if (!this.#value(element.type, start, end)) return undefined;
    if (this.at - from - (end - start) <= TEMPLATE_BYTES_MAX) {
      this.#graph.addSuccessor(node, this.#spelling(next, from));
    }
    return next;
  }

  /** The template of the element that has just been scanned, which began at `from`. */
  #spelling(node: MeasureNode, from: number): ElementTemplate {
    const { bytes, view, at } = this;
    const { start, end } = this.#element;
    for (const known of node.spellings) {
      const { before, after } = known;
      if (before.length !== start - from || after.length !== at - end) continue;
      if (before.matches(view, at, from) && after.matches(view, at, end)) return known;
    }
    const before = new ByteTemplate(bytes.subarray(from, start));
    const template = { before, after: new ByteTemplate(bytes.subarray(end, at)), node };
    this.#graph.addSpelling(template);
    return template;
  }

  /** Reads `{ "Name": …, "Value": …, "Type": … }`, in any order, into #element. */
  #scanElement(): boolean {
    const element = this.#element;
    element.name = '';
    element.type = 0;
    element.start = 0;
    if (!this.take(LEFT_BRACE)) return false;
    do {
      const isName = this.bytes[this.at + 1] === LETTER_N;
      const member = this.takeName(isName ? NAME_MEMBER : VALUE_AND_TYPE_MEMBERS);
      if (member === 0 || this.bytes[this.at] !== QUOTE) return false;
      const start = this.at + 1;
      const isValue = member === 'Value'.length;
      const end = isValue ? this.stringEnd(start) : this.plainStringEnd(start);
      if (end < 0 || (!isValue && end - start > MEASURE_NAME_BYTES_MAX)) return false;
      if (isValue) {
        if (element.start !== 0) return false;
        element.start = start;
        element.end = end;
        element.escaped = this.plainStringEnd(start) !== end;
      } else if (isName) {
        if (element.name !== '') return false;
        element.name = this.names.find(this.bytes, start, end);
      } else {
        if (element.type !== 0) return false;
        element.type = typeCode(this.names.find(this.bytes, start, end));
      }
      this.at = end + 1;
    } while (this.another());
    // take() would consume trailing whitespace, which belongs to the next element's spelling.
    if (this.bytes[this.at] !== RIGHT_BRACE) return false;
    this.at++;
    return element.start !== 0 && element.name !== '' && element.type !== 0;
  }

  protected isValueLength(length: number): boolean {
    return length > 0 && length <= MEASURE_VALUE_BYTES_MAX;
  }

  /** Reads the JSON string at the cursor, a value of this type, into the next cell. */
  protected measureValue(type: number): boolean {
    const { bytes, decoded } = this;
    if (bytes[this.at] !== QUOTE) return false;
    const start = this.at + 1;
    if (type === DOUBLE) {
      const cell = decoded.addCell();
      const end = readShortDouble(bytes, start, decoded.cells.f64, cell);
      if (end > 0 && bytes[end] === QUOTE) {
        this.at = end + 1;
        return true;
      }
      decoded.cellCount = cell;
    }
    const end = this.plainStringEnd(start);
    this.at = end + 1;
    return end >= 0 && this.#value(type, start, end);
  }

  #value(type: number, start: number, end: number): boolean {
    const { decoded } = this;
    if (!this.isValueLength(end - start)) return false;
    this.templates.note(type, start - 1, end + 1);
    if (type === VARCHAR) {
      this.#text(this.bytes.toString('utf8', start, end));
      return true;
    }
    if (type === MULTI) return false;
    const target = this.#target;
    target.cells = decoded.cells;
    target.cell = decoded.addCell();
    target.type = type;
    return readValue(this.bytes, start, end, target);
  }

  #text(text: string): void {
    const { decoded } = this;
    const cell = decoded.addCell();
    decoded.cells.i32[cell * 2] = decoded.texts.push(text) - 1;
    decoded.cells.i32[cell * 2 + 1] = 0;
  }

  /** Reads a varchar value with escapes. Unusual ones are left to the general reader. */
  #escapedText(type: number): boolean {
    const { start, end } = this.#element;
    if (type !== VARCHAR) return false;
    this.templates.giveUp();
    const text = unescaped(this.bytes.toString('utf8', start - 1, end + 1));
    if (text === undefined || /\p{Surrogate}/u.test(text)) return false;
    const bytes = Buffer.byteLength(text);
    this.#text(text);
    return this.isValueLength(bytes);
  }
}

function unescaped(json: string): string | undefined {
  try {
    return JSON.parse(json) as string;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
