/**
 * Decompresses the request bodies of Prometheus's protocols, which are Snappy blocks. Responses are
 * compressed by hyparquet-writer.
 */
import { ServiceError } from '../../base/errors.ts';
import { BODY_BYTES_PER_TURN } from '../../base/limits/requests.ts';
import { advanceSnappy, readSnappyHeader, type SnappyState } from '../../codecs/compression/api.ts';
import { nextTurn } from '../../host/timers.ts';

type Decompression = SnappyState & { readonly output: Buffer };

/** Throws MalformedHttpRequestException or RequestEntityTooLargeException. */
export function decompressSnappy(input: Uint8Array, bytesMax: number): Buffer {
  const state = begin(input, bytesMax);
  advance(state, input.length);
  return state.output;
}

/** Like decompressSnappy, but yields to the event loop between slices of a large input. */
export async function decompressSnappyInSlices(
  input: Uint8Array,
  bytesMax: number,
): Promise<Buffer> {
  const state = begin(input, bytesMax);
  while (!advance(state, state.at + BODY_BYTES_PER_TURN)) await nextTurn();
  return state.output;
}

function begin(input: Uint8Array, bytesMax: number): Decompression {
  const header = readSnappyHeader(input);
  if (header === undefined) throw malformed();
  const { length, end } = header;
  if (length > bytesMax) {
    throw new ServiceError(
      'RequestEntityTooLargeException',
      `The request body is larger than ${bytesMax} bytes when decompressed.`,
    );
  }
  return { input, output: Buffer.allocUnsafe(length), at: end, written: 0 };
}

/** Decodes the elements that start before the offset `until`. Returns whether none is left. */
function advance(state: Decompression, until: number): boolean {
  if (!advanceSnappy(state, until)) throw malformed();
  return state.at >= state.input.length;
}

function malformed(): ServiceError {
  return new ServiceError(
    'MalformedHttpRequestException',
    'The request body is not in the block format of Snappy.',
  );
}
