/** Texts in the encodings of many countries, without a word about which it is. */
import { expect, test } from 'vitest';
import { decoderOf, encodingByName } from './code-page.ts';
import { TextDecoding } from './text-encoding.ts';

/** Encodes by trying what single bytes, and pairs of them, are decoded to. */
function encoded(text: string, name: string): Uint8Array {
  const known = new Map<string, readonly number[]>();
  const decode = decoderOf(name);
  for (let first = 0; first < 256; first++) {
    known.set(decode(Uint8Array.of(first), true), [first]);
  }
  if (/[\u3000-\uffff]/.test(text)) {
    for (let first = 0x81; first < 0xff; first++) {
      for (let second = 0x40; second < 0xff; second++) {
        const found = decode(Uint8Array.of(first, second), true);
        if (found.length === 1 && !known.has(found)) known.set(found, [first, second]);
      }
    }
  }
  return Uint8Array.from([...text].flatMap((character) => known.get(character) ?? []));
}

test.each([
  ['windows-1252', 'Ort;Größe\nMünchen;21 °C\nDüsseldorf;groß\n'],
  ['windows-1252', 'Site;Température\nMontréal;élevée\nNîmes;forêt\n'],
  ['cp850', 'Ort;Größe\nMünchen;Überdruck\nKöln;läuft\n'],
  ['macintosh', 'Ciudad;Señal\nMálaga;año\nA Coruña;baja\n'],
  ['windows-1250', 'miasto;uwagi\nŁódź;ciśnienie\nWrocław;wyłączona\n'],
  ['windows-1251', 'город;давление\nМосква;высокое\nКазань;Норма работы\n'],
  ['koi8-r', 'город;давление\nМосква;высокое\nКазань;Норма работы\n'],
  ['windows-1253', 'πόλη;τιμή\nΑθήνα;υψηλή\nΠάτρα;χαμηλή\n'],
  ['windows-1254', 'şehir;sıcaklık\nİstanbul;yüksek\nIğdır;düşük\n'],
  ['shift_jis', '都市;温度\n東京;高いです\n大阪;低い\n'],
  ['gb18030', '城市;温度\n北京;很高\n上海;压力正常\n'],
  ['euc-kr', '도시;온도\n서울;높음\n부산;낮음 정상\n'],
])('%s is recognised in %j', (name, text) => {
  const decoding = new TextDecoding();
  const bytes = [decoding.add(encoded(text, name)), decoding.end()];
  expect(Buffer.concat(bytes).toString()).toBe(text);
  expect(decoding.found).toEqual({ name, isGuessed: true });
});

test('the encoding is decided by the first chunk that is not ASCII', () => {
  const decoding = new TextDecoding();
  decoding.add(Buffer.from('place;n\n'));
  expect(decoding.found).toBeUndefined();
  expect(Buffer.from(decoding.add(Buffer.from('K\u00f6ln;1\n', 'latin1'))).toString()).toBe(
    'Köln;1\n',
  );
});

test('common spellings of encoding names are recognised', () => {
  const names = ['CP1252', 'latin1', 'win-1250', 'UTF8', '850', 'cp932', 'klingon'];
  expect(names.map(encodingByName)).toEqual([
    'windows-1252',
    'windows-1252',
    'windows-1250',
    'utf-8',
    'cp850',
    'shift_jis',
    undefined,
  ]);
});

test('NUL and end-of-file characters are stripped only at the end', () => {
  const decoding = new TextDecoding();
  const chunks = ['more\0', '\0', 'text\u001A', '', '\0'].map((chunk) => Buffer.from(chunk));
  const text = Buffer.concat([...chunks.map((chunk) => decoding.add(chunk)), decoding.end()]);
  expect(text.toString()).toBe('more\0\0text');
});
