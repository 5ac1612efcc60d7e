/** Sets of labels, which identify series. */
import { NAME_LABEL } from '../base/rows/metric-names.ts';

/** Names and values in turn, sorted by name. No value is empty. */
export type Labels = readonly string[];

/** These describe the metric, and are dropped together with its name. */
const METADATA_LABELS = [NAME_LABEL, '__type__', '__unit__'];

export function labelsFrom(entries: Iterable<readonly [string, string]>): Labels {
  const present = [...entries].filter(([, value]) => value !== '');
  return present.sort(([a], [b]) => (a < b ? -1 : 1)).flat();
}

export function entriesOf(labels: Labels): readonly (readonly [string, string])[] {
  return labels.flatMap((name, at) => (at % 2 === 0 ? [[name, labels[at + 1]!] as const] : []));
}

/** A missing label counts as empty. */
export function labelValue(labels: Labels, name: string): string {
  for (let at = 0; at < labels.length; at += 2) if (labels[at] === name) return labels[at + 1]!;
  return '';
}

/** An empty value removes the label. */
export function withLabel(labels: Labels, name: string, value: string): Labels {
  let at = 0;
  while (at < labels.length && labels[at]! < name) at += 2;
  return labels.toSpliced(at, labels[at] === name ? 2 : 0, ...(value === '' ? [] : [name, value]));
}

/** Returns only the listed labels, or all others. */
export function filtered(labels: Labels, names: readonly string[], isListed: boolean): Labels {
  const kept: string[] = [];
  for (let at = 0; at < labels.length; at += 2)
    if (names.includes(labels[at]!) === isListed) kept.push(labels[at]!, labels[at + 1]!);
  return kept;
}

export function withoutName(labels: Labels): Labels {
  return filtered(labels, METADATA_LABELS, false);
}

export function compareLabels(a: Labels, b: Labels): number {
  for (let at = 0; at < a.length && at < b.length; at++)
    if (a[at] !== b[at]) return a[at]! < b[at]! ? -1 : 1;
  return a.length - b.length;
}

/** Formats labels as in a selector. */
export function labelsText(labels: Labels): string {
  const pairs = entriesOf(labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return `{${pairs.join(', ')}}`;
}

export function labelsJson(labels: Labels): string {
  let text = '';
  for (let at = 0; at < labels.length; at += 2)
    text += `${at === 0 ? '' : ','}${JSON.stringify(labels[at])}:${JSON.stringify(labels[at + 1])}`;
  return `{${text}}`;
}
