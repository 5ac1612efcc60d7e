/**
 * Forces plans at random, by setting thresholds so low or so high that they always decide one way.
 */
import { hash32 } from '../../../src/base/bytes/hash.ts';
import { THRESHOLDS, type Thresholds } from '../../../src/operators/api.ts';
import { Random } from '../../fuzz/random.ts';

/** Lower values than these would only make thousands of fragments. */
const LOWEST: Partial<Thresholds> = { parallelCellsMin: 200, fragmentCellsMax: 2000 };

/** The same statement gets the same thresholds, so that a difference can be repeated. */
export function forcedThresholds(sql: string): Thresholds {
  const random = new Random(hash32(sql));
  const entries = Object.entries(THRESHOLDS).map(([name, usual]) => {
    const [low, high] = usual < 1 ? [0, 1] : [LOWEST[name as keyof Thresholds] ?? 1, usual * 1e6];
    return [name, [low, low, usual, high][random.below(4)]];
  });
  return Object.fromEntries(entries) as Thresholds;
}
