/** Generators for the fuzz tests of parsers. TESSERA_FUZZ_RUNS sets the number of inputs. */

import * as fc from 'fast-check';
import { ServiceError } from '../../../src/base/errors.ts';
import { testSetting } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';

export const FUZZ_RUNS = { numRuns: Number(testSetting('TESSERA_FUZZ_RUNS') ?? scaled(2000)) };

/** Valid samples with a few ranges removed, repeated, or replaced by elements of `alphabet`. */
export function mutated<T>(
  samples: readonly (readonly T[])[],
  alphabet: fc.Arbitrary<T>,
): fc.Arbitrary<readonly T[]> {
  const edit = fc.record({
    position: fc.nat(),
    length: fc.nat(3),
    copies: fc.constantFrom(0, 0, 1, 2, 20),
    inserted: fc.array(alphabet, { maxLength: 2 }),
  });
  const edits = fc.array(edit, { minLength: 1, maxLength: 3 });
  return fc.tuple(fc.constantFrom(...samples), edits).map(([sample, all]) =>
    all.reduce((items, { position, length, copies, inserted }) => {
      const at = position % (items.length + 1);
      const repeated = Array.from({ length: copies }, () => items.slice(at, at + length)).flat();
      return [...items.slice(0, at), ...repeated, ...inserted, ...items.slice(at + length)];
    }, sample),
  );
}

/** Mutates samples word by word, with words from all samples and from `more`. */
export function mutatedWords(samples: readonly string[], more: readonly string[]) {
  const words = samples.map((sample) => sample.split(' '));
  return mutated(words, fc.constantFrom(...words.flat(), ...more)).map((all) => all.join(' '));
}

/** Rethrows an error that the server would report with status 500. */
export function expectClientError(error: unknown): void {
  if (!(error instanceof ServiceError) || error.name === 'InternalServerException') throw error;
}
