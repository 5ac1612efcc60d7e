/**
 * Decodes legacy code pages and detects which one a text uses.
 *
 * A non-ASCII byte is a letter in one code page and a stray symbol in others:
 *
 *   M FC n c h e n     windows-1252 München   macintosh M¸nchen   cp850 M³nchen
 *
 * Detection picks the code page in which most such bytes form plausible words. Ties go to the first
 * code page in the list.
 */
const DOS_WESTERN =
  'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤' +
  'ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u00ad±‗¾¶§÷¸°¨·¹³²■\u00a0';

/** Code pages that TextDecoder does not support, each given as its 128 non-ASCII characters. */
const TABLES: Readonly<Record<string, string>> = { cp850: DOS_WESTERN };

/** The candidate single-byte code pages, most likely first. */
const SINGLE_BYTE = [
  'windows-1252',
  'windows-1251',
  'windows-1250',
  'cp850',
  'macintosh',
  'koi8-r',
  'ibm866',
  'windows-1253',
  'windows-1254',
] as const;
/** East Asian code pages, each with characters that occur in any text of some length. */
const SEVERAL_BYTES = [
  { name: 'shift_jis', letters: /[\u3041-\u30fe\u4e00-\u9fa5]/gu, part: 0.9 },
  { name: 'euc-jp', letters: /[\u3041-\u30fe]/gu, part: 0.1 },
  { name: 'euc-kr', letters: /[\uac00-\ud7a3]/gu, part: 0.9 },
  { name: 'gb18030', letters: /[\u4e00-\u9fa5]/gu, part: 0.9 },
  { name: 'big5', letters: /[\u4e00-\u9fa5]/gu, part: 0.9 },
] as const;

const OTHER_NAMES: Readonly<Record<string, string>> = {
  cp1252: 'windows-1252',
  ansi: 'windows-1252',
  'utf-16': 'utf-16le',
  ibm850: 'cp850',
  'dos-850': 'cp850',
  850: 'cp850',
  mac: 'macintosh',
  cp932: 'shift_jis',
  cp936: 'gb18030',
  cp949: 'euc-kr',
  cp950: 'big5',
};

/** The sample size for detection, in bytes of words with non-ASCII characters. */
const CHARACTERS_MAX = 4000;

/** Returns the canonical name of an encoding, or undefined if it is unknown. */
export function encodingByName(name: string): string | undefined {
  const lower = name.toLowerCase().trim();
  const known = OTHER_NAMES[lower] ?? lower.replace(/^(?:cp|win)-?(125[0-8])$/, 'windows-$1');
  if (known in TABLES) return known;
  try {
    return new TextDecoder(known).encoding;
  } catch {
    return undefined;
  }
}

/** Returns a streaming decoder. Invalid bytes become U+FFFD. */
export function decoderOf(name: string): (chunk: Uint8Array, isLast: boolean) => string {
  const table = TABLES[name];
  if (table === undefined) {
    const decoder = new TextDecoder(name);
    return (chunk, isLast) => decoder.decode(chunk, { stream: !isLast });
  }
  return (chunk) => {
    let text = '';
    for (const byte of chunk) text += byte < 128 ? String.fromCharCode(byte) : table[byte - 128]!;
    return text;
  };
}

/** Guesses the code page from the words that contain non-ASCII bytes. */
export function guessCodePage(bytes: Uint8Array): string {
  const words = foreignWords(bytes);
  const several = SEVERAL_BYTES.find((encoding) => isWholly(words, encoding));
  if (several !== undefined) return several.name;
  let best: string = SINGLE_BYTE[0];
  let most = Number.NEGATIVE_INFINITY;
  for (const name of SINGLE_BYTE) {
    const score = likelihood(decoderOf(name)(words, true));
    if (score <= most) continue;
    best = name;
    most = score;
  }
  return best;
}

/** Returns the words that contain non-ASCII bytes, one per line. */
function foreignWords(bytes: Uint8Array): Uint8Array {
  const found: number[] = [];
  let start = 0;
  let isForeign = false;
  for (let at = 0; at <= bytes.length && found.length < CHARACTERS_MAX; at++) {
    const byte = bytes[at] ?? 0;
    if (byte >= 128) isForeign = true;
    if (byte > 0x40 && byte !== 0x7c) continue;
    if (isForeign) found.push(...bytes.subarray(Math.max(start, at - 200), at), 0x0a);
    start = at + 1;
    isForeign = false;
  }
  return Uint8Array.from(found);
}

/** Whether nearly all non-ASCII characters are common CJK ones, and enough fit the code page. */
function isWholly(
  words: Uint8Array,
  { name, letters, part }: (typeof SEVERAL_BYTES)[number],
): boolean {
  const text = decoderOf(name)(words, true);
  const foreign = text.match(/[^\0-\x7f]/gu)?.length ?? 0;
  const common = text.match(/[\u3041-\u30fe\u4e00-\u9fa5\uac00-\ud7a3、。]/gu)?.length ?? 0;
  if (common < 0.95 * foreign || (text.match(letters)?.length ?? 0) < part * foreign) return false;
  // In Western text such characters are isolated: an accented letter plus the byte after it.
  const runs = text.match(/[\u3041-\u30fe\u4e00-\u9fa5\uac00-\ud7a3]{2,}/gu)?.length ?? 0;
  return runs >= words.length / 40;
}

/** Weighted patterns that make a decoded text more or less plausible. */
const PLAUSIBILITY_RULES: readonly (readonly [number, RegExp])[] = [
  // Letters that continue a word in its own alphabet.
  [
    1,
    /(?<=\p{Ll})[\u00df-\u024f]|[\u00c0-\u024f](?=\p{Ll})|(?<=\p{Lu})[\u00c0-\u00de](?=\p{Lu})/gu,
  ],
  [1, /(?<=[\u0400-\u04ff])[\u0430-\u044f]/gu],
  [1, /(?<=[\u0370-\u03ff])[\u03ac-\u03ce]/gu],
  [0.5, /[äöüßéèàçñáíóúåøæêôâłśżęąćńěčřžýşğıİ°µ²³€–„“”’…§±]/gu],
  [1, /°[CFK]|µ[mgslVAW]/gu],
  // Symbols inside words, mixed case, and runs of accented letters.
  [-2, /(?<=\p{L})[^\p{L}\p{M}\n\0-\x7f](?=\p{L})/gu],
  [-2, /(?<=\p{Ll})[\u00c0-\u00de\u0410-\u042f]|[\u00df-\u00ff](?=\p{Lu})/gu],
  [-3, /[\u00c0-\u024f]{3}/gu],
  // Characters that rarely occur in real text.
  [-4, /[\ufffd\u0080-\u009f\u2500-\u25ff¤¦¬¸¨¯·‗]/gu],
];

function likelihood(text: string): number {
  return PLAUSIBILITY_RULES.reduce(
    (sum, [weight, pattern]) => sum + weight * (text.match(pattern)?.length ?? 0),
    0,
  );
}
