/** Turns the measure name and the dimensions of a stored series into labels. */

import {
  measureNameOf,
  NAME_LABEL,
  OTHER_LABELS,
  TEMPORALITY_LABEL,
} from '../../base/rows/metric-names.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import type { SealedSeries } from '../../memory/api.ts';
import type { OpenTile } from '../../scan/api.ts';
import { entriesOf, type Labels, labelsFrom } from '../labels.ts';
import type { SeriesScan } from '../task.ts';
import { kindOfSeries, otlpLabels } from './otlp-names.ts';

const SPECIAL = new Set([NAME_LABEL, OTHER_LABELS, TEMPORALITY_LABEL, SLOT_DIMENSION]);

/** The name of the metric lacks the suffix of its column. */
export function storedLabels(
  scan: SeriesScan,
  { reader, dictionary }: OpenTile,
  series: number,
  measure: string,
): Labels {
  const labels: string[] = [];
  reader.forEachDimension(series, (id, code) =>
    insert(labels, scan.dimensions[id]!, dictionary.text(code)),
  );
  return named(scan, measure, labels);
}

/** The same for a series of an object. */
export function sealedLabels(
  scan: SeriesScan,
  { measureName, dimensions }: SealedSeries['definition'],
): Labels {
  const labels: string[] = [];
  for (const { id, value } of dimensions) insert(labels, scan.dimensions[id]!, value);
  return named(scan, measureName, labels);
}

function named(scan: SeriesScan, measure: string, labels: string[]): Labels {
  let isPlain = !scan.otlp.has(measure);
  for (let at = 0; isPlain && at < labels.length; at += 2) isPlain = !SPECIAL.has(labels[at]!);
  if (!isPlain) return translated(scan, measure, new Map(entriesOf(labels)));
  insert(labels, NAME_LABEL, measure);
  return labels;
}

function insert(labels: string[], name: string, value: string): void {
  if (value === '') return;
  let at = labels.push(name, value) - 2;
  for (; at > 0 && labels[at - 2]! > name; at -= 2) {
    labels[at] = labels[at - 2]!;
    labels[at + 1] = labels[at - 1]!;
  }
  labels[at] = name;
  labels[at + 1] = value;
}

function translated(scan: SeriesScan, measure: string, labels: Map<string, string>): Labels {
  const others = parseObject(labels.get(OTHER_LABELS));
  if (others !== undefined) labels.delete(OTHER_LABELS);
  labels.delete(SLOT_DIMENSION);
  for (const [name, value] of Object.entries(others ?? {})) labels.set(name, `${value}`);
  const otlp = scan.otlp.get(measure);
  if (otlp !== undefined && scan.isTranslated) {
    const name = otlp.get(kindOfSeries(labels)) ?? measure;
    return labelsFrom(otlpLabels(labels).set(NAME_LABEL, name));
  }
  const isOtlp = otlp !== undefined || labels.has(TEMPORALITY_LABEL);
  if (isOtlp && labels.get('le') === 'Infinity') labels.set('le', '+Inf');
  const written = labels.get(NAME_LABEL) ?? measure;
  if (written === measure || measureNameOf(written) === measure) labels.set(NAME_LABEL, written);
  else labels.set(NAME_LABEL, measure).set(`exported_${NAME_LABEL}`, written);
  return labelsFrom(labels);
}

/** Other protocols can write any text to the dimension. */
function parseObject(text: string | undefined): object | undefined {
  try {
    return text?.startsWith('{') ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}
