/** Expands a parsed template for one row of an alert's result. */
import { isTransient, ServiceError, validation } from '../../base/errors.ts';
import { ALERT_TEXT_CHARS_MAX, TEMPLATE_STEPS_MAX } from '../../base/limits/alerts.ts';
import type { Block, Operand, Pipeline, Template } from './parse-template.ts';
import { elementOf, FUNCTIONS, type TemplateContext } from './template-functions.ts';
import { isList, isMap, isTrue, sortedEntries, textOf, type Value } from './template-values.ts';

export interface TemplateRow {
  /** `$labels`. */
  readonly labels: ReadonlyMap<string, string>;
  /** `$value`. */
  readonly value: Value;
  /** The columns of a row of SQL, which a template reads as `.name`. */
  readonly columns?: ReadonlyMap<string, Value> | undefined;
}

/** As in Prometheus, a template that fails yields the error as its text, so that the alert still fires. */
export async function expandTemplate(
  template: Template,
  row: TemplateRow,
  context: TemplateContext,
): Promise<string> {
  const [first, more] = template;
  if (first?.kind === 'text' && more === undefined) return shortened(first.text);
  try {
    return shortened(await new Expansion(row, context).text(template));
  } catch (error) {
    // The text of a label identifies its alert, so it must not depend on a passing fault.
    if (!(error instanceof ServiceError) || isTransient(error)) throw error;
    return shortened(`<error expanding template: ${error.message}>`);
  }
}

export function shortened(text: string): string {
  if (text.length <= ALERT_TEXT_CHARS_MAX) return text.toWellFormed();
  return `${text.slice(0, ALERT_TEXT_CHARS_MAX - 1).toWellFormed()}…`;
}

/** `and` and `or` evaluate no argument after one with this truth value, because that may fail. */
const DECISIVE = new Map([
  ['and', false],
  ['or', true],
]);

/** How a list of nodes has ended. */
type Exit = 'break' | 'continue' | undefined;

class Expansion {
  readonly #context: TemplateContext;
  readonly #root: Value;
  /** The variables in scope. Later ones hide earlier ones of the same name. */
  readonly #variables: [name: string, value: Value][];
  #output = '';
  #steps = 0;

  constructor({ labels, value, columns = new Map() }: TemplateRow, context: TemplateContext) {
    this.#context = context;
    const ofPrometheus = {
      Labels: labels,
      Value: value,
      ExternalLabels: new Map(),
      ExternalURL: '',
    };
    this.#root = new Map<string, Value>([...Object.entries(ofPrometheus), ...columns]);
    this.#variables = [
      ['$', this.#root],
      ['$labels', labels],
      ['$value', value],
      ['$externalLabels', ofPrometheus.ExternalLabels],
      ['$externalURL', ofPrometheus.ExternalURL],
    ];
  }

  async text(template: Template): Promise<string> {
    await this.#list(template, this.#root);
    return this.#output;
  }

  /** `dot` is the current value, which a template calls `.`. */
  async #list(nodes: Template, dot: Value): Promise<Exit> {
    for (const node of nodes) {
      if (this.#output.length > ALERT_TEXT_CHARS_MAX) return 'break';
      if (node.kind === 'text') this.#output += node.text;
      else if (node.kind === 'action') {
        const value = await this.#evaluateAndBind(node.pipeline, dot);
        if (node.pipeline.variables.length === 0) this.#output += textOf(value);
      } else {
        const exit = 'body' in node ? await this.#block(node, dot) : node.kind;
        if (exit !== undefined) return exit;
      }
    }
    return undefined;
  }

  async #block(block: Block, dot: Value): Promise<Exit> {
    const { kind, pipeline, body, otherwise } = block;
    const declared = this.#variables.length;
    const value = await (kind === 'range'
      ? this.#value(pipeline, dot)
      : this.#evaluateAndBind(pipeline, dot));
    let exit: Exit;
    if (!isTrue(value)) exit = await this.#list(otherwise, dot);
    else if (kind === 'range') await this.#range(block, value);
    else exit = await this.#list(body, kind === 'with' ? value : dot);
    this.#variables.length = declared;
    return exit;
  }

  async #range({ pipeline, body }: Block, value: Value): Promise<void> {
    if (!isMap(value) && !isList(value))
      throw validation(`range cannot iterate over ${textOf(value)}`);
    const entries = isMap(value)
      ? sortedEntries(value)
      : value.map((each, at) => [BigInt(at), each]);
    const declared = this.#variables.length;
    for (const entry of entries) {
      await this.#step();
      this.#variables.length = declared;
      this.#bind(pipeline, entry.slice(2 - pipeline.variables.length));
      if ((await this.#list(body, entry[1])) === 'break') return;
    }
  }

  /** Returns the value of a pipeline, and gives it to the pipeline's variable. */
  async #evaluateAndBind(pipeline: Pipeline, dot: Value): Promise<Value> {
    const value = await this.#value(pipeline, dot);
    this.#bind(pipeline, [value]);
    return value;
  }

  #bind({ variables, assigns }: Pipeline, values: readonly Value[]): void {
    for (const [at, name] of variables.entries()) {
      const existing = assigns ? this.#variable(name) : undefined;
      if (existing === undefined) this.#variables.push([name, values[at]]);
      else existing[1] = values[at];
    }
  }

  #variable(name: string): [string, Value] | undefined {
    return this.#variables.findLast(([each]) => each === name);
  }

  async #value({ commands }: Pipeline, dot: Value): Promise<Value> {
    let piped: readonly Value[] = [];
    for (const [first, ...rest] of commands) {
      const args: Value[] = [];
      const decisive = first?.kind === 'function' ? DECISIVE.get(first.name) : undefined;
      for (const operand of rest) {
        args.push(await this.#operand(operand, dot, []));
        if (isTrue(args.at(-1)) === decisive) break;
      }
      piped = [await this.#operand(first!, dot, [...args, ...piped])];
    }
    return piped[0];
  }

  async #operand(operand: Operand, dot: Value, args: readonly Value[]): Promise<Value> {
    await this.#step();
    if (operand.kind === 'constant') return operand.value;
    if (operand.kind === 'function') {
      const result = await FUNCTIONS.get(operand.name)!(args, this.#context);
      // A loop could otherwise double a string in each step.
      return typeof result === 'string' ? result.slice(0, 2 * ALERT_TEXT_CHARS_MAX) : result;
    }
    const { start, fields } = operand;
    if (typeof start !== 'string')
      return fields.reduce(elementOf, await this.#evaluateAndBind(start, dot));
    return fields.reduce(elementOf, start === '.' ? dot : this.#variable(start)?.[1]);
  }

  #step(): Promise<void> {
    if (++this.#steps > TEMPLATE_STEPS_MAX)
      throw validation(`it needs more than ${TEMPLATE_STEPS_MAX} steps`);
    return this.#context.pause();
  }
}
