/** Tests the exact count of distinct strings where its bitmaps reach their memory limit. */
import { expect, test } from 'vitest';
import { FilledColumn } from '../results/filled-column.ts';
import { ScanOrdinals } from '../texts/text-ordinals.ts';
import { type DistinctTextState, DistinctTexts } from './distinct-texts.ts';

const COLUMN = { kind: 'measure', columnId: 1, type: 'varchar' } as const;
const SLOTS = 1100;
const ALL_SLOTS = Int32Array.from({ length: SLOTS }, (_, slot) => slot);
const MIB = 2 ** 20;

function newState() {
  const ordinals = new ScanOrdinals().of(COLUMN);
  const state = new DistinctTexts(COLUMN, ordinals);
  state.reserve(SLOTS);
  return { state, table: ordinals.table };
}

function addToAllSlots(state: DistinctTexts, text: string): void {
  state.merge({ slots: ALL_SLOTS, numbers: new Int32Array(SLOTS), texts: [text] }, ALL_SLOTS);
}

function countsIn(state: DistinctTexts): ReadonlySet<number> {
  const column = new FilledColumn('bigint', SLOTS);
  state.column.write(column, 0, SLOTS);
  return new Set(ALL_SLOTS.map((slot) => column.cells32[2 * slot]!));
}

test('groups that exist before most strings do stay within the limit, and are counted exactly', () => {
  const { state, table } = newState();
  addToAllSlots(state, 'first');
  for (let at = 0; at < 800_000; at++) table.ofText(`${at}`);
  for (const text of ['last', 'first', 'last']) addToAllSlots(state, text);
  expect(countsIn(state)).toEqual(new Set([2]));
  expect(state.bytes).toBeLessThan(65 * MIB);

  const merged = newState().state;
  merged.merge(state.shared(SLOTS) as DistinctTextState, ALL_SLOTS);
  expect(countsIn(merged)).toEqual(new Set([2]));
});
