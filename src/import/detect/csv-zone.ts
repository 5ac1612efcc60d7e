/**
 * Finds the time zone that a CSV file states outside its data:
 *
 *   # All times are in CET          latitude,timezone           time,flow
 *   UTC offset;-5                   52.5,Europe/Berlin          UTC,l/s
 */

import { unclearZoneIn, zoneIn, zoneNamed } from '../../base/time/zone-name.ts';
import type { SampleRow } from './csv-cells.ts';

export interface StatedZone {
  readonly zone?: string;
  /** A reference to a time zone that does not identify it, such as `local time`. */
  readonly unclearZone?: string;
}

const KEY = /time[ _-]?zone|zeitzone|fuseau|zona horaria|(?:utc|gmt)[ _-]?offset|\btz\b/i;
const SENTENCE =
  /\b(?:times?|timestamps?|dates?|zeit(?:en|stempel|angaben)?)(?: (?:are|is|sind))?(?: (?:given|shown|reported|recorded))?(?: in\b|:| are\b)|zeitbasis|time (?:base|reference|standard)/i;
/** A key that is followed by a number of hours. */
const HOURS = new RegExp(
  `(?:${KEY.source})[^\\d+-]{0,12}([+-]?\\d\\d?(?:[.,]\\d+)?)\\s*(?:h|hours)?\\s*$`,
  'i',
);
/** The zone of a timestamp in the preamble, such as the time of the export, says nothing. */
const TIMESTAMP = /\d{4}-\d\d-\d\d|\d[./]\d+[./]\d/;

/** `above` are the rows above the header, and `units` the cells below the time column's name. */
export function statedZone(above: readonly SampleRow[], units: readonly string[]): StatedZone {
  const statements = [...above.flatMap((row, at) => statementsIn(row, above[at + 1])), ...units];
  const zone = statements.flatMap((text) => zoneOf(text) ?? [])[0];
  if (zone !== undefined) return { zone };
  const unclearZone = statements.flatMap((text) => unclearZoneIn(text) ?? [])[0];
  return unclearZone === undefined ? {} : { unclearZone };
}

function statementsIn({ cells }: SampleRow, next: SampleRow | undefined): readonly string[] {
  const text = cells.join(' ').trim();
  if (!KEY.test(text)) return SENTENCE.test(text) && !TIMESTAMP.test(text) ? [text] : [];
  // In a table of metadata, each value is below its key. A zone is preferred to an offset.
  const isTable = next?.cells.length === cells.length && cells.filter(Boolean).length > 2;
  const pairs = cells.flatMap((key, at) =>
    isTable && KEY.test(key) && !/offset_sec|abbrev/i.test(key) ? `${key} ${next.cells[at]}` : [],
  );
  return [...pairs.filter((pair) => zoneOf(pair) !== undefined), text];
}

function zoneOf(text: string): string | undefined {
  const hours = HOURS.exec(text.replace(/(?:utc|gmt)(?=\s*[+-])/i, ''))?.[1];
  // The `UTC` in a key such as `UTC offset` is not the zone.
  if (hours === undefined) return zoneIn(text.replace(/(?:utc|gmt)[ _-]?offset\w*/gi, ''));
  const minutes = Math.round(Math.abs(Number(hours.replace(',', '.'))) * 60);
  const offset = `${Math.floor(minutes / 60)}:${String(minutes % 60).padStart(2, '0')}`;
  return zoneNamed(`${hours.startsWith('-') ? '-' : '+'}${offset}`)?.name;
}
