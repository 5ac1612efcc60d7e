/** Finds the end of a JSON object without parsing it, in linear time and without recursion. */
import { JSON_ROW_DEPTH_MAX } from '../../base/limits/formats.ts';

export interface ObjectEnd {
  readonly kind: 'closed' | 'incomplete' | 'invalid' | 'too-deep';
  /** The offset at which the scan has stopped, which for a closed object is after its brace. */
  readonly at: number;
}

const [NEWLINE, SPACE, QUOTE, COMMA, COLON, BACKSLASH] = [0x0a, 0x20, 0x22, 0x2c, 0x3a, 0x5c];
const [OPEN_BRACKET, CLOSE_BRACKET, OPEN_BRACE, CLOSE_BRACE] = [0x5b, 0x5d, 0x7b, 0x7d];

/**
 * Scans the object at `start`. If it has been cut off, the scan usually stops in the next line: at
 * a line break in a string, or at a brace where no value can start.
 */
export function endOfObject(text: string, start: number, until: number): ObjectEnd {
  let depth = 0;
  let previous = COMMA;
  for (let at = start; at < until; at++) {
    const code = text.charCodeAt(at);
    if (code <= SPACE) continue;
    if (code === QUOTE) {
      at = endOfString(text, at + 1, until);
      if (at < until && text.charCodeAt(at) === NEWLINE) return { kind: 'invalid', at };
    } else if (code === OPEN_BRACE || code === OPEN_BRACKET) {
      const isValue = previous === COLON || previous === COMMA || previous === OPEN_BRACKET;
      if (!isValue) return { kind: 'invalid', at };
      if (++depth > JSON_ROW_DEPTH_MAX) return { kind: 'too-deep', at };
    } else if ((code === CLOSE_BRACE || code === CLOSE_BRACKET) && --depth === 0) {
      return { kind: 'closed', at: at + 1 };
    }
    previous = code;
  }
  return { kind: 'incomplete', at: until };
}

/** Returns the offset of the closing quote or of a line break, or at least `until`. */
function endOfString(text: string, from: number, until: number): number {
  let at = from;
  for (; at < until; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE || code === NEWLINE) break;
    if (code === BACKSLASH) at++;
  }
  return at;
}
