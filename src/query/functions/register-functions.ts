/** Makes all functions that are written in TypeScript callable from the SQL of an engine. */
import type { Engine } from '../../engine/api.ts';
import { binFunctions } from './bin-functions.ts';
import type { SqlFunction } from './define-functions.ts';
import { formatFunctions } from './format-function.ts';
import { hashFunctions } from './hash-functions.ts';
import { jsonCastFunctions, jsonFunctions } from './json-functions.ts';
import { perDistinctRow } from './memoize.ts';
import { numberFunctions } from './number-functions.ts';
import { attempt, PARSING } from './parse-time.ts';
import { percentileFunctions } from './percentile-functions.ts';
import { regexpFunctions } from './regexp-functions.ts';
import { seriesCalculusFunctions } from './series-calculus.ts';
import { seriesFunctions } from './series-functions.ts';
import { setFunctions } from './set-functions.ts';
import { type CheckMemory, sizeFunctions } from './size-functions.ts';
import { statisticsFunctions } from './statistics-functions.ts';
import { stringFunctions } from './string-functions.ts';
import { timeFunctions } from './time-functions.ts';
import { urlFunctions } from './url-functions.ts';
import { zonedFunctions } from './zoned-functions.ts';

const FUNCTIONS: readonly SqlFunction[] = [
  ...timeFunctions,
  ...binFunctions,
  ...zonedFunctions,
  ...numberFunctions,
  ...stringFunctions,
  ...formatFunctions,
  ...regexpFunctions,
  ...percentileFunctions,
  ...setFunctions,
  ...statisticsFunctions,
  ...hashFunctions,
  ...jsonFunctions,
  ...jsonCastFunctions,
  ...urlFunctions,
  ...seriesFunctions,
  ...seriesCalculusFunctions,
];

/**
 * Registers all functions. `checkMemory` is called before a large allocation, and throws if the
 * memory is not available.
 */
export function registerFunctions(engine: Engine, checkMemory: CheckMemory = () => {}): void {
  for (const each of [...sizeFunctions(checkMemory), ...FUNCTIONS]) {
    engine.registerFunction('apply' in each ? perDistinctRow(each) : each);
    if (!('apply' in each && PARSING.test(each.name))) continue;
    const apply: typeof each.apply = (...values) => attempt(() => each.apply(...values)) ?? null;
    engine.registerFunction(perDistinctRow({ ...each, name: `try_${each.name}`, apply }));
  }
}
