/** The series of an instant vector, with a value for every step. */
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { filtered, type Labels, withoutName } from '../labels.ts';
import type { Grouping } from '../parse/ast.ts';
import { ABSENT } from '../samples.ts';

export interface Identity {
  readonly labels: Labels;
  /** Whether the metric's name is left out of the result. Until then, it keeps series apart. */
  readonly dropsName: boolean;
}

export interface Series extends Identity {
  /** ABSENT at the steps without a sample. */
  readonly values: Float64Array;
}

/**
 * Receives one series at a time. It may change the values, which are valid only during the call.
 * The same labels may come again, with samples at other steps.
 */
export type Sink = (series: Series) => void;

export function shownLabels({ labels, dropsName }: Identity): Labels {
  return dropsName ? withoutName(labels) : labels;
}

/** Returns the function that gives a series the labels of its group. */
export function grouper({ names, isListed }: Grouping): (labels: Labels) => Labels {
  const all = isListed ? names : [NAME_LABEL, ...names];
  return (labels) => filtered(labels, all, isListed);
}

export function isEmpty(values: Float64Array): boolean {
  for (let step = 0; step < values.length; step++) if (values[step] !== ABSENT) return false;
  return true;
}

export function overlap(a: Float64Array, b: Float64Array): boolean {
  for (let step = 0; step < a.length; step++)
    if (a[step] !== ABSENT && b[step] !== ABSENT) return true;
  return false;
}

export function copySamples(from: Float64Array, to: Float64Array): void {
  for (let step = 0; step < from.length; step++) if (from[step] !== ABSENT) to[step] = from[step]!;
}
