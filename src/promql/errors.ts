/** The errors of PromQL. Their wording is that of Prometheus where it has one. */

/** An expression is valid, but cannot be evaluated on this data. */
export class EvaluationError extends Error {}

/** Formats an offset as `line:column`. */
export function positionIn(text: string, offset: number): string {
  const lines = text.slice(0, offset).split('\n');
  return `${lines.length}:${lines.at(-1)!.length + 1}`;
}
