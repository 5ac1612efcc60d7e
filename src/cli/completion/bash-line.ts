/**
 * Splits and quotes words as Bash does, without evaluating anything.
 *
 * Bash passes the line as typed, and the suffix that a reply replaces:
 *
 *   line      tessera export --database "my pl     tessera compare --source http://127
 *   replaced                             my pl                                    //127
 *
 * Other shells handle quoting themselves.
 */

type Quote = '"' | "'" | '';

interface Line {
  /** The last word is the one at the cursor, and may be empty. */
  readonly words: readonly string[];
  /** The quote that is still open at the end. */
  readonly quote: Quote;
}

/** Blanks, quoted texts that may lack their end, escaped characters, and all others. */
const PARTS = /(\s+)|'([^']*)('?)|"((?:[^"\\]|\\.?)*)("?)|\\(.?)|[^\s'"\\]+/gs;

export function readLine(line: string): Line {
  const words = [''];
  let quote: Quote = '';
  const add = (text: string) => words.push(`${words.pop()}${text}`);
  for (const [all, blank, single, singleEnd, double, doubleEnd, escaped] of line.matchAll(PARTS)) {
    quote = singleEnd === '' ? "'" : doubleEnd === '' ? '"' : '';
    if (blank !== undefined) words.push('');
    else add(single ?? double?.replaceAll(/\\([$`"\\])/g, '$1') ?? escaped ?? all);
  }
  return { words, quote };
}

/** Returns the replacement suffix for each word that starts with the line's last word. */
export function repliesFor(
  { line, replaced }: { readonly line: string; readonly replaced: string },
  words: readonly string[],
): readonly string[] {
  const typed = readLine(line).words.at(-1) ?? '';
  const kept = readLine(line.slice(0, line.length - replaced.length));
  const keptLength = kept.words.at(-1)?.length ?? 0;
  return words
    .filter((word) => word.startsWith(typed))
    .map((word) => quoted(word.slice(keptLength), kept.quote));
}

/** Within quotes, some characters need to stand outside of them. */
function quoted(text: string, quote: Quote): string {
  if (quote === "'") return text.replaceAll("'", `'\\''`);
  if (quote === '"') return text.replaceAll(/[$`"\\]/g, '\\$&').replaceAll('!', '"\\!"');
  return text.replaceAll(/[^\p{L}\p{N}_@%+=:,./-]/gu, '\\$&');
}
