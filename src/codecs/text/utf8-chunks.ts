/**
 * Decodes UTF-8 chunks and detects invalid bytes, which become U+FFFD. A row that contains one is
 * rejected, because it has lost a character.
 */
const REPLACEMENT = '\ufffd';

export class Utf8Chunks {
  readonly #decoder = new TextDecoder();
  #isDamaged = false;

  add(chunk: Uint8Array): string {
    const text = this.#decoder.decode(chunk, { stream: true });
    this.#isDamaged ||= text.includes(REPLACEMENT) && !isText(chunk);
    return text;
  }

  isDamaged(text: string | null): boolean {
    return this.#isDamaged && text?.includes(REPLACEMENT) === true;
  }
}

/** Whether the bytes are valid UTF-8, ignoring a partial character at either end. */
function isText(bytes: Uint8Array): boolean {
  const first = bytes.findIndex((byte) => (byte & 0xc0) !== 0x80);
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes.subarray(first), { stream: true });
    return true;
  } catch {
    return false;
  }
}
