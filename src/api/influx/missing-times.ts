/**
 * Finds out whether a body of line protocol has a line without a timestamp. Such a line is a new
 * reading each time it arrives, so an equal body is no evidence of a retry
 * (api/common/unfinished-requests.ts).
 */
import { ServiceError } from '../../base/errors.ts';
import {
  BODY_BYTES_PER_TURN,
  ENCODED_SERIES_BYTES_MAX,
  LINE_FIELDS_BYTES_MAX,
  LINE_PROTOCOL_BODY_BYTES_MAX,
} from '../../base/limits/requests.ts';
import { LineTokenizer } from '../../codecs/line-protocol/api.ts';
import { nextTurn } from '../../host/timers.ts';
import { decode } from '../../http/read-body.ts';
import { plainLines } from './encoding.ts';

/** `encoding` is the Content-Encoding, if it has not been removed yet. */
export async function hasLineWithoutTime(body: Uint8Array, encoding?: string): Promise<boolean> {
  let lines: Uint8Array;
  try {
    lines = await plainLines(
      encoding === undefined ? body : await decode(body, encoding, LINE_PROTOCOL_BODY_BYTES_MAX),
    );
  } catch (error) {
    // No line of an unreadable body is stored. The endpoint reports the cause.
    if (error instanceof ServiceError) return false;
    throw error;
  }
  const tokens = new LineTokenizer(Buffer.from(lines.buffer, lines.byteOffset, lines.length));
  for (let yieldAt = BODY_BYTES_PER_TURN; tokens.at < lines.length;) {
    const endsAfterFields = skipToTime(tokens) && tokens.word(1) === 0;
    if (endsAfterFields) return true;
    tokens.at = tokens.lineEnd() + 1;
    if (tokens.at < yieldAt) continue;
    yieldAt = tokens.at + BODY_BYTES_PER_TURN;
    await nextTurn();
  }
  return false;
}

/** Skips the series and the fields. Returns false for an empty or malformed line, or a comment. */
function skipToTime(tokens: LineTokenizer): boolean {
  if (!tokens.point() || !tokens.series(ENCODED_SERIES_BYTES_MAX)) return false;
  tokens.skipSpace();
  do {
    if (!tokens.fieldName()) return false;
    const hasValue = tokens.isAtString
      ? tokens.string(LINE_FIELDS_BYTES_MAX)
      : tokens.word(LINE_FIELDS_BYTES_MAX) > 0;
    if (!hasValue) return false;
  } while (tokens.comma());
  tokens.skipSpace();
  return true;
}
