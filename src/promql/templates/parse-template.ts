/**
 * Parses the templates in the labels and annotations of alerts. They have the syntax of Go's
 * text/template, because Prometheus's rule files use that:
 *
 *     {{ $labels.instance }} is at {{ if gt $value 0.9 }}{{ $value | humanizePercentage }}{{ end }}
 *
 * Everything that can be known without a row is checked here: the syntax, and the names of
 * functions and variables. `define`, `template` and `block` are not supported.
 */
import { validation } from '../../base/errors.ts';
import { TEMPLATE_DEPTH_MAX } from '../../base/limits/alerts.ts';
import { FUNCTIONS } from './template-functions.ts';

export type Template = readonly TemplateNode[];

export type TemplateNode =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'action'; readonly pipeline: Pipeline }
  | { readonly kind: 'break' | 'continue' }
  | Block;

export interface Block {
  readonly kind: 'if' | 'with' | 'range';
  readonly pipeline: Pipeline;
  readonly body: Template;
  readonly otherwise: Template;
}

/** The result of each command becomes the last argument of the next. */
export interface Pipeline {
  /** The variables that get the result, or in `range` the key and the element. */
  readonly variables: readonly string[];
  /** Whether they exist already (`=`), instead of being declared (`:=`). */
  readonly assigns: boolean;
  readonly commands: readonly (readonly Operand[])[];
}

export type Operand =
  | { readonly kind: 'constant'; readonly value: string | number | bigint | boolean | undefined }
  | { readonly kind: 'function'; readonly name: string }
  /** A variable, `.` for the current value, or a pipeline in parentheses, followed by fields. */
  | {
      readonly kind: 'path';
      readonly start: string | Pipeline;
      readonly fields: readonly string[];
    };

/** The variables that Prometheus declares for every template. */
const DECLARED = ['$', '$labels', '$value', '$externalLabels', '$externalURL'];
/** The fields of the value with which Prometheus starts a template. */
const FIELDS = ['Labels', 'Value', 'ExternalLabels', 'ExternalURL'];

const NAME = /[\p{L}_][\p{L}\p{Nd}_]*/uy;
const FIELD = /\.[\p{L}_][\p{L}\p{Nd}_]*/uy;
const VARIABLE = /\$[\p{L}\p{Nd}_]*/uy;
const DECLARATION = /(\$[\p{L}\p{Nd}_]*)(?:\s*,\s*(\$[\p{L}\p{Nd}_]*))?\s*(:?=)/uy;
const NUMBER = /[-+]?(?:0x[\da-f]+|(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?)/iy;
const STRING = /"(?:[^"\\\n]|\\.)*"|`[^`]*`/y;
const ESCAPE = /\\(x[\da-fA-F]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8}|[0-7]{3}|.)/g;
const ESCAPED = new Map(
  Object.entries({
    a: '\x07',
    b: '\b',
    f: '\f',
    n: '\n',
    r: '\r',
    t: '\t',
    v: '\v',
    '\\': '\\',
    '"': '"',
  }),
);
const CONSTANTS = new Map([
  ['true', true],
  ['false', false],
  ['nil', undefined],
]);

/**
 * Throws ValidationException. If `columns` is given, these are the only fields that the row has
 * besides those of Prometheus, and any other is an error.
 */
export function parseTemplate(text: string, columns?: readonly string[]): Template {
  return new TemplateParser(text, columns && [...columns, ...FIELDS]).parse();
}

class TemplateParser {
  readonly #text: string;
  readonly #fields: readonly string[] | undefined;
  readonly #variables = [...DECLARED];
  /** The blocks and parentheses that are open. */
  readonly #open: string[] = [];
  #at = 0;

  constructor(text: string, fields: readonly string[] | undefined) {
    this.#text = text;
    this.#fields = fields;
  }

  parse(): Template {
    const { nodes, end } = this.#list();
    if (end !== undefined) throw validation(`unexpected {{${end}}}`);
    return nodes;
  }

  /** Reads up to the end of the text, or up to and including the word `end` or `else`. */
  #list(): { readonly nodes: Template; readonly end?: string } {
    const nodes: TemplateNode[] = [];
    for (;;) {
      const start = this.#text.indexOf('{{', this.#at);
      const text = this.#text.slice(this.#at, start < 0 ? undefined : start);
      this.#at = start < 0 ? this.#text.length : start + 2;
      const trims = this.#take(/-\s/y) !== undefined;
      if (text !== '') nodes.push({ kind: 'text', text: trims ? text.trimEnd() : text });
      if (start < 0) return { nodes };
      if (this.#take(/\/\*[\s\S]*?\*\//y) !== undefined) {
        this.#close();
        continue;
      }
      const keyword = this.#keyword();
      if (keyword === 'end' || keyword === 'else') return { nodes, end: keyword };
      nodes.push(this.#action(keyword));
    }
  }

  #keyword(): string | undefined {
    this.#take(/\s*/y);
    return this.#take(/(?:end|else|if|with|range|break|continue|define|template|block)\b/y);
  }

  #action(keyword: string | undefined): TemplateNode {
    if (keyword === 'if' || keyword === 'with' || keyword === 'range') return this.#block(keyword);
    if (keyword === 'break' || keyword === 'continue') {
      if (!this.#open.includes('range')) throw validation(`{{${keyword}}} outside {{range}}`);
      this.#close();
      return { kind: keyword };
    }
    if (keyword !== undefined) throw validation(`{{${keyword}}} is not supported`);
    const pipeline = this.#pipeline();
    this.#close();
    return { kind: 'action', pipeline };
  }

  #block(kind: Block['kind']): Block {
    const declared = this.#variables.length;
    const pipeline = this.#pipeline();
    this.#close();
    const { nodes: body, end } = this.#nested(kind, () => this.#list());
    if (end === undefined) throw validation(`{{${kind}}} has no {{end}}`);
    const otherwise = this.#nested('else', () =>
      end === 'else' ? this.#otherwise() : this.#close(),
    );
    this.#variables.length = declared;
    return { kind, pipeline, body, otherwise };
  }

  /** `else if` and `else with` share the `end` of the first block. */
  #otherwise(): Template {
    const keyword = this.#keyword();
    if (keyword === 'if' || keyword === 'with') return [this.#block(keyword)];
    if (keyword !== undefined) throw validation(`unexpected ${keyword} after else`);
    this.#close();
    const { nodes, end } = this.#list();
    if (end !== 'end') throw validation('{{else}} has no {{end}}');
    this.#close();
    return nodes;
  }

  /** Reads the end of an action. A minus sign before it removes the white space that follows. */
  #close(): Template {
    if (this.#take(/\s+-\}\}\s*|\s*\}\}/y) === undefined) throw this.#unexpected();
    return [];
  }

  #pipeline(): Pipeline {
    this.#take(/\s*/y);
    DECLARATION.lastIndex = this.#at;
    const [head = '', first, second, operator] = DECLARATION.exec(this.#text) ?? [];
    this.#at += head.length;
    const commands = [this.#command()];
    while (this.#take(/\s*\|/y) !== undefined) commands.push(this.#command());
    if (commands.slice(1).some(([operand]) => operand?.kind !== 'function'))
      throw validation('only a function can follow |');
    const variables = [first, second].filter((name) => name !== undefined);
    const assigns = operator === '=';
    if (assigns) for (const name of variables) this.#checkVariable(name);
    else this.#variables.push(...variables);
    return { variables, assigns, commands };
  }

  #command(): readonly Operand[] {
    const operands: Operand[] = [];
    while (!this.#isAt(/\s+-\}\}|\s*(?:\}\}|[|)]|$)/y)) {
      this.#take(/\s*/y);
      operands.push(this.#operand());
    }
    if (operands.length === 0) throw validation('an action needs a value');
    if (operands.length > 1 && operands[0]!.kind !== 'function')
      throw validation('only a function takes arguments');
    return operands;
  }

  #operand(): Operand {
    const string = this.#take(STRING);
    if (string !== undefined) return { kind: 'constant', value: this.#unquoted(string) };
    const number = this.#take(NUMBER);
    if (number !== undefined) {
      const isInteger = /^[-+]?(?:0x[\da-f]+|\d+)$/i.test(number);
      const size = number.replace(/^[-+]/, '');
      const sign = number.startsWith('-') ? -1 : 1;
      return { kind: 'constant', value: isInteger ? BigInt(sign) * BigInt(size) : Number(number) };
    }
    const name = this.#take(NAME);
    if (name === undefined) return this.#path();
    if (CONSTANTS.has(name)) return { kind: 'constant', value: CONSTANTS.get(name) };
    if (FUNCTIONS.has(name)) return { kind: 'function', name };
    const hint = this.#fields?.includes(name) ? `; write .${name} for the column` : '';
    throw validation(`the function "${name}" is not supported${hint}`);
  }

  #path(): Operand {
    let start: string | Pipeline | undefined = this.#take(VARIABLE);
    if (start !== undefined) this.#checkVariable(start);
    else if (this.#take(/\(/y) !== undefined) {
      start = this.#nested('(', () => this.#pipeline());
      if (this.#take(/\s*\)/y) === undefined) throw this.#unexpected();
    } else if (!this.#isAt(FIELD) && this.#take(/\./y) === undefined) throw this.#unexpected();
    const fields: string[] = [];
    for (let field = this.#take(FIELD); field; field = this.#take(FIELD))
      fields.push(field.slice(1));
    const isOfRow =
      start === '$' || (!start && !this.#open.some((kind) => kind === 'with' || kind === 'range'));
    if (isOfRow && fields[0] !== undefined && this.#fields?.includes(fields[0]) === false)
      throw validation(`there is no field .${fields[0]}; use one of .${this.#fields.join(', .')}`);
    return { kind: 'path', start: start ?? '.', fields };
  }

  #unquoted(literal: string): string {
    if (literal.startsWith('`')) return literal.slice(1, -1);
    return literal.slice(1, -1).replace(ESCAPE, (all, code: string) => {
      const isOctal = /^\d/.test(code);
      const point = Number.parseInt(isOctal ? code : code.slice(1), isOctal ? 8 : 16);
      const character =
        code.length > 1 && point <= 0x10ffff ? String.fromCodePoint(point) : ESCAPED.get(code);
      if (character === undefined) throw validation(`invalid escape ${all} in a string`);
      return character;
    });
  }

  #checkVariable(name: string): void {
    if (!this.#variables.includes(name)) throw validation(`undefined variable "${name}"`);
  }

  #nested<T>(kind: string, read: () => T): T {
    if (this.#open.push(kind) > TEMPLATE_DEPTH_MAX) throw validation('it is nested too deeply');
    const result = read();
    this.#open.pop();
    return result;
  }

  #isAt(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at;
    return pattern.test(this.#text);
  }

  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  #unexpected(): Error {
    const rest = this.#text.slice(this.#at).trim();
    return validation(rest === '' ? 'an action has no }}' : `unexpected "${rest.slice(0, 20)}"`);
  }
}
