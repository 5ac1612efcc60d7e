/** Metadata for tests: counters by name. */
import type { MetadataModel } from '../../../src/substrate/metadata/api.ts';

/** Version 2 of `add` has an amount. */
export type Rec =
  | { readonly v: 1; readonly kind: 'add'; readonly name: string }
  | { readonly v: 2; readonly kind: 'add'; readonly name: string; readonly by: number }
  | { readonly v: 1; readonly kind: 'clear'; readonly name: string };

export type State = Readonly<Record<string, number>>;

export const model: MetadataModel<State, Rec> = {
  initial: {},
  versions: { add: 2, clear: 1 },
  fold(state, record) {
    const { [record.name]: before, ...others } = state;
    if (record.kind === 'clear') return others;
    return { ...others, [record.name]: (before ?? 0) + (record.v === 2 ? record.by : 1) };
  },
  snapshot: { version: 1, toJson: (state) => state, fromJson: (json) => json as State },
};

export const add = (name: string): Rec => ({ v: 1, kind: 'add', name });
