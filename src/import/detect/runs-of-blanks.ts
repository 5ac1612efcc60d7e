/**
 * Collapses each run of whitespace into one tab, for column-aligned text tables:
 *
 *   2026 12 18  21.5        2026→12→18→21.5
 *
 * Leading whitespace is dropped, and whitespace inside quotes is kept.
 */
const [TAB, NEWLINE, RETURN, SPACE, QUOTE] = [0x09, 0x0a, 0x0d, 0x20, 0x22];

/** Returns a stateful function that must be given the chunks of a file in order. */
export function withoutRunsOfBlanks(): (chunk: Uint8Array) => Uint8Array {
  let isQuoted = false;
  let hasBlanks = false;
  let isAtBegin = true;
  return (chunk) => {
    const text = new Uint8Array(chunk.length + 1);
    let length = 0;
    for (const byte of chunk) {
      if (byte === QUOTE) isQuoted = !isQuoted;
      if (!isQuoted && (byte === SPACE || byte === TAB)) {
        hasBlanks = true;
        continue;
      }
      const isEnd = byte === NEWLINE || byte === RETURN;
      if (hasBlanks && !isAtBegin && !isEnd) text[length++] = TAB;
      text[length++] = byte;
      hasBlanks = false;
      isAtBegin = isEnd;
    }
    return text.subarray(0, length);
  };
}
