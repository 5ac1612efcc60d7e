/** Gives SQL the result of an expression, with a row for each sample. */
import { OTHER_LABELS } from '../../base/rows/metric-names.ts';
import {
  type ScanColumn,
  type ScanCursor,
  type ScanSource,
  scanDictionary,
} from '../../engine/api.ts';
import type { Series } from '../evaluate/series.ts';
import { stepCount, timeOf } from '../evaluate/steps.ts';
import { filtered, labelsJson, labelValue } from '../labels.ts';
import type { Steps } from '../parse/ast.ts';
import { ABSENT } from '../samples.ts';
import type { RowShape } from '../task.ts';

const TYPES = ['bigint', 'double'] as const;

export class ResultRows implements ScanSource {
  readonly columns: ScanSource['columns'];
  readonly rowsEstimated: number;
  readonly #series: readonly Series[];
  readonly #labels: readonly string[];
  readonly #nanos: readonly bigint[];

  constructor(series: readonly Series[], steps: Steps, { names, labels }: RowShape) {
    const length = stepCount(steps);
    this.columns = names.map((name, at) => ({ name, type: TYPES[at] ?? 'varchar' }));
    this.rowsEstimated = series.length * length;
    this.#series = series;
    this.#labels = labels;
    this.#nanos = Array.from({ length }, (_, step) => BigInt(timeOf(steps, step)) * 1_000_000n);
  }

  open(projected: readonly number[]): ScanCursor {
    const fillers = projected.map((ordinal) => this.#fillerOf(ordinal));
    const steps = this.#nanos.length;
    let cell = 0;
    return {
      next: (out, rowsMax) => {
        let rows = 0;
        for (; cell < this.rowsEstimated && rows < rowsMax; cell++) {
          const [series, step] = [Math.floor(cell / steps), cell % steps];
          if (this.#series[series]!.values[step] === ABSENT) continue;
          for (let at = 0; at < fillers.length; at++) fillers[at]!(out[at]!, rows, series, step);
          rows++;
        }
        return rows;
      },
    };
  }

  #fillerOf(ordinal: number): (out: ScanColumn, row: number, series: number, step: number) => void {
    const label = this.#labels[ordinal - TYPES.length];
    if (label === undefined) {
      return (out, row, series, step) => {
        if (ordinal === 0) out.bigints[row] = this.#nanos[step]!;
        else out.doubles[row] = this.#series[series]!.values[step]!;
      };
    }
    const texts = this.#series.map(({ labels }) => {
      const others = label === OTHER_LABELS ? filtered(labels, this.#labels, false) : [];
      return others.length > 0 ? labelsJson(others) : labelValue(labels, label);
    });
    const dictionary = scanDictionary(texts);
    return (out, row, series) => {
      if (texts[series] === '') out.setNulls(row, row + 1);
      else out.fillText(dictionary, series, row, row + 1);
    };
  }
}
