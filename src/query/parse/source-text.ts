/**
 * Remembers the text of expressions as it was written, for error messages.
 *
 * The text is a private field of the node, so it is invisible to code that walks, copies or
 * compares trees. A WeakMap would do the same, but with the 100,000 nodes of a long statement it
 * doubles the time to parse, and causes long garbage collections.
 */
import type { Expression } from './ast.ts';

/** Makes a subclass add its fields to an existing object. */
class Existing {
  constructor(target: object) {
    // biome-ignore lint/correctness/noConstructorReturn: the result is `this` in the subclass.
    return target;
  }
}

class SourceText extends Existing {
  #text = '';

  static set(node: object, text: string): void {
    (#text in node ? node : new SourceText(node)).#text = text;
  }

  static get(node: object): string {
    return #text in node ? node.#text : '';
  }
}

export function setText(expression: Expression, text: string): void {
  SourceText.set(expression, text);
}

/** Returns an expression as it was written, on one line. */
export function textOf(expression: Expression): string {
  return SourceText.get(expression).replace(/\s+/g, ' ');
}
