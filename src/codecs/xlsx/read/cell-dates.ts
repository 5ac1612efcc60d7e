/**
 * Dates in workbooks. A cell stores a date as a number of days, and only the number format of its
 * style distinguishes it from other numbers.
 */
import { readXml } from './xml-reader.ts';

const DAY_MS = 86_400_000;
/** The serial number of 1970-01-01, and the difference between the two date systems. */
const UNIX_EPOCH_DAYS = 25_569;
const DAYS_UNTIL_1904 = 1462;

/** The ranges of built-in date formats, including the East Asian and Thai ones. */
const BUILT_IN_DATES = [
  [14, 22],
  [27, 36],
  [45, 47],
  [50, 58],
  [71, 81],
] as const;
/** Formats with lower ids are built in, even if the workbook defines them. */
const CUSTOM_FORMAT_ID_MIN = 100;
/** Excel allows 255 characters. */
const FORMAT_CHARS_MAX = 1024;
const DATE_TOKEN = /^(?:ss?|m{1,5}|hh?|[ap]m?|d{1,4}|a{3,5}|y|yy|yyyy|e|ee|eeee)$/;

/** Returns for each cell style whether it displays numbers as dates. */
export async function readDateStyles(
  chunks: AsyncIterable<Uint8Array>,
): Promise<readonly boolean[]> {
  const customFormats = new Map<number, boolean>();
  const isDate = (id: number) =>
    customFormats.get(id) ?? BUILT_IN_DATES.some(([first, last]) => first <= id && id <= last);
  const lists = { cellStyleXfs: [] as boolean[], cellXfs: [] as boolean[] };
  let list: boolean[] | undefined;
  await readXml(chunks, {
    open(name, attributes) {
      const id = Number(attributes.get('numFmtId'));
      if (name === 'cellStyleXfs' || name === 'cellXfs') list = lists[name];
      else if (name === 'numFmt' && id >= CUSTOM_FORMAT_ID_MIN) {
        customFormats.set(id, isDateFormat(attributes.get('formatCode') ?? ''));
      } else if (name === 'xf') {
        const inherited = lists.cellStyleXfs[Number(attributes.get('xfId'))] ?? false;
        list?.push(Number.isNaN(id) ? inherited : isDate(id));
      }
    },
    close(name) {
      if (name === 'cellStyleXfs' || name === 'cellXfs') list = undefined;
    },
  });
  return lists.cellXfs;
}

/** Whether a section of the format consists of date tokens, apart from literals and colours. */
function isDateFormat(format: string): boolean {
  if (format.length > FORMAT_CHARS_MAX) return false;
  const sections = format.toLowerCase().replace(/\\./g, ' ').split(';');
  return sections.some((section) => {
    const tokens = section
      .replace(/"[^"]*"/g, ' ')
      .replace(/([smhd]\]?)[.,]0{1,3}/g, '$1')
      .replace(/\[([smhd]{1,2})\]/g, '$1')
      .replace(/\[[^[\]]*\]/g, '')
      .match(/[a-z0#?%]+/g);
    return tokens?.every((token) => DATE_TOKEN.test(token)) ?? false;
  });
}

/** Fractions of a day are inexact, so the time is rounded to the nearest millisecond. */
export function serialDateMs(days: number, is1904: boolean): number {
  return Math.round((days + (is1904 ? DAYS_UNTIL_1904 : 0) - UNIX_EPOCH_DAYS) * DAY_MS);
}

/** Formats a time as a spreadsheet displays it. Returns undefined if it is out of range. */
export function dateText(ms: number): string | undefined {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return undefined;
  const [day = '', clock = ''] = date.toISOString().slice(0, -1).split('T');
  const time = clock.replace(/\.000$/, '');
  // A time of day without a date is stored on the day before the spreadsheet epoch.
  if (ms >= Date.UTC(1899, 11, 30) && ms < Date.UTC(1900, 0, 1)) return time;
  return time === '00:00:00' ? day : `${day} ${time}`;
}
