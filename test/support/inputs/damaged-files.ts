/**
 * Inputs for the fuzz tests of file parsers. TESSERA_TEST_SEED sets their seed (test-seed.ts), and
 * TESSERA_DAMAGED_FILES the number of damaged copies of each sample.
 */

import type { Random } from '../../../src/host/random.ts';
import { testSetting } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';
import { seededRandom } from '../seeded-random.ts';
import { testSeed } from '../test-seed.ts';

const COPIES = Number(testSetting('TESSERA_DAMAGED_FILES') ?? scaled(150));

/** Extreme lengths as varints and as fixed-width integers, and the delimiters of text formats. */
const TOKENS = [
  ...['ffffffff07', 'feffffff07', 'feffffff0f', 'ffffff7f', 'ffffffff', '00000000', '80', '00'].map(
    (hex) => Buffer.from(hex, 'hex'),
  ),
  ...[...'"\\,\n\r{}[]<>&= ', '99999999999', '-1'].map((text) => Buffer.from(text)),
];

/** Yields copies of the sample with up to three changes each. */
export function* damagedCopies(sample: Uint8Array): Generator<Buffer<ArrayBuffer>> {
  const random = seededRandom(testSeed * 1_000_003 + sample.length);
  for (let copy = 0; copy < COPIES; copy++) {
    let bytes = Buffer.from(sample);
    for (let left = random.integer(3); left >= 0; left--) bytes = changed(bytes, random);
    yield bytes;
  }
}

/** Most changes keep the length, so that the offsets in a binary file stay valid. */
function changed(bytes: Buffer<ArrayBuffer>, random: Random): Buffer<ArrayBuffer> {
  const at = random.integer(bytes.length);
  const token = TOKENS[random.integer(TOKENS.length)]!;
  const kind = random.integer(12);
  if (kind === 0) return bytes.subarray(0, at);
  if (kind === 1) return Buffer.concat([bytes.subarray(0, at), token, bytes.subarray(at)]);
  if (kind === 2) return Buffer.concat([bytes.subarray(0, at), bytes.subarray(at + token.length)]);
  if (kind < 7) token.copy(bytes, at);
  else if (kind < 10) bytes[at]! ^= 1 << random.integer(8);
  else bytes[at] = random.integer(256);
  return bytes;
}

const GROWTH_BYTES_MAX = 256 * 1024 * 1024;

/**
 * Runs a parser on one input and returns its error, if any. Throws if the parser leaves far more
 * memory allocated than a small input can need.
 */
export async function errorOf(parse: () => unknown): Promise<Error | undefined> {
  const before = allocatedBytes();
  let error: Error | undefined;
  try {
    await parse();
  } catch (thrown) {
    error = thrown as Error;
  }
  const growth = allocatedBytes() - before;
  if (growth > GROWTH_BYTES_MAX) throw new Error(`allocated ${growth} bytes`, { cause: error });
  return error;
}

function allocatedBytes(): number {
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
