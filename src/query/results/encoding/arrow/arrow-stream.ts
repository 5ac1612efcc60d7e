/**
 * Encodes a result as an Arrow IPC stream. A page is a sequence of record batches, one for each
 * chunk of the result.
 *
 *     schema │ page │ page │ … │ end of stream
 *
 * Readers accept a stream that stops between two messages as complete. The marker that begins a
 * message is therefore sent with the message before it, so that an interrupted stream stops inside
 * a message, even if the server is killed.
 */
import { movable } from '../../../../host/threads/thread-messages.ts';
import type { ResultColumn } from '../../../analyse/types.ts';
import { wholePageBytes } from '../../page-buffer.ts';
import { columnarEncoder, type ResultFraming, rowsThatFit } from '../columnar-encoder.ts';
import { BatchWriter } from './batch-writer.ts';
import { CONTINUATION, lengthField, schemaMessage } from './messages.ts';

/** A page that is expected to be smaller than this does not get the memory of a full page. */
const SMALL_PAGE_BYTES = 64 * 1024;

export const ARROW_BATCHES = columnarEncoder((types, { bytesMax, bytesExpected, spare }) => {
  const capacity = bytesExpected < SMALL_PAGE_BYTES ? bytesExpected : wholePageBytes(bytesMax);
  const out = new BatchWriter(types, spare?.take(capacity) ?? Buffer.allocUnsafeSlow(capacity));
  let rowsWritten = 0;
  return {
    append(vectors, from, until) {
      let rows = until - from;
      // A batch that probably does not fit is left to the next page, instead of being split.
      if (rowsWritten > 0 && out.at * (1 + rows / rowsWritten) > bytesMax) return 0;
      if (!out.write(vectors, from, until, bytesMax)) {
        if (rowsWritten > 0) return 0;
        rows = rowsThatFit(vectors, from, until, bytesMax).rows;
        if (rows > 0) out.write(vectors, from, from + rows, Number.POSITIVE_INFINITY);
      }
      rowsWritten += rows;
      return rows;
    },
    finish() {
      const { buffer } = out.bytes;
      if (out.at * 2 > buffer.byteLength) return movable(new Uint8Array(buffer, 0, out.at));
      const page = movable(new Uint8Array(buffer.slice(0, out.at)));
      spare?.add(buffer);
      return page;
    },
  };
});

export function arrowFraming(columns: readonly ResultColumn[]): ResultFraming {
  return {
    begin: () => [schemaMessage(columns), CONTINUATION],
    page: (page) => [page.subarray(CONTINUATION.length), CONTINUATION],
    end: () => [lengthField(0)],
    // The message declares more metadata than follows.
    fail: (reason) => [lengthField(8 * (reason.length + 1)), reason],
  };
}
