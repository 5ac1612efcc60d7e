/** Formats the tick labels of a chart's time axis. */
import { dateTimeText } from '../times.ts';

/** The end offsets of the minute, the second and the fraction in `2026-01-31 09:30:15.123`. */
const [MINUTE, SECOND, WHOLE] = [16, 19, 23];
const DAY = 10;

/**
 * `times` are evenly spaced Unix times in seconds. Each label shows the time of day, with the date
 * below it when the date changes. If the ticks differ only in their dates, only the date is shown.
 */
export function timeLabels(times: readonly number[]): string[] {
  const texts = times.map((seconds) => dateTimeText(seconds * 1000));
  const [first = 0, second = first + 60] = times;
  const step = second - first;
  const until = step >= 60 ? MINUTE : step >= 1 ? SECOND : WHOLE;
  const areDays = times.length > 1 && new Set(texts.map((text) => text.slice(DAY))).size === 1;
  return texts.map((text, at) => {
    const day = text.slice(0, DAY);
    if (areDays) return day;
    const time = text.slice(DAY + 1, until);
    return texts[at - 1]?.slice(0, DAY) === day ? time : `${time}\n${day}`;
  });
}
