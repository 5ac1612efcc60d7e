/**
 * Formats timestamps for display, in UTC, in the browser's time zone or in that of a dashboard.
 * Copied and downloaded values stay in UTC, which is what SQL statements expect.
 */
import { computed, signal } from '@preact/signals';
import { timeZone, UTC } from '../src/base/time/time-zone.ts';
import { kept } from './storage.ts';

/** `utc`, `local`, or the name of another zone. */
export const zone = signal<string>(kept('zone') ?? 'utc');

export function zoneName(of = zone.value): string {
  if (of === 'local') return Intl.DateTimeFormat().resolvedOptions().timeZone;
  return of === 'utc' ? 'UTC' : of;
}

/** The inverse of zoneName(). An unknown name means UTC. */
export function zoneOf(name: string): string {
  if ((timeZone(name) ?? UTC) === UTC) return 'utc';
  return name === zoneName('local') ? 'local' : name;
}

const shown = computed(() => timeZone(zoneName()) ?? UTC);

/** Formats a timestamp as `2026-01-31 09:30:15.123`. */
export function dateTimeText(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  const behindMs = (seconds - shown.value.toLocal(seconds)) * 1000;
  return new Date(ms - behindMs).toISOString().slice(0, 23).replace('T', ' ');
}

/** Formats a timestamp as `2026-01-31 09:30:15`. */
export function secondText(ms: number): string {
  return dateTimeText(ms).slice(0, 19);
}

/** Formats a timestamp as `2026-01-31 09:30`. */
export function minuteText(ms: number): string {
  return dateTimeText(ms).slice(0, 16);
}

/** Parses `2026-01-31 09:30[:15]` or a plain date. Returns undefined for anything else. */
export function parseDateTime(text: string): number | undefined {
  const match = /^\s*(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(:\d\d)?)?\s*$/.exec(text);
  if (match === null) return undefined;
  const [, day, minute = '00:00', second = ':00'] = match;
  const local = Date.parse(`${day}T${minute}${second}Z`) / 1000;
  const utc = Number.isNaN(local) ? undefined : shown.value.toUtc(local);
  return utc === undefined ? undefined : utc * 1000;
}

/** Parses a server timestamp, `2026-01-31 09:30:00.123456789`, ignoring the fraction. */
export function serverMs(text: string): number {
  return Date.parse(`${text.slice(0, 19).replace(' ', 'T')}Z`);
}

/** Formats a server timestamp in the selected time zone, at full precision. */
export function serverTimeText(text: string): string {
  const ms = serverMs(text);
  if (zone.value === 'utc' || Number.isNaN(ms)) return text;
  return secondText(ms) + text.slice(19);
}

/**
 * Counts the fractional-second digits without trailing zeros, rounded up to a multiple of three.
 */
export function fractionDigits(text: string): number {
  const [, fraction = ''] = text.split('.');
  return Math.ceil(fraction.replace(/0+$/, '').length / 3) * 3;
}

/** Trims trailing zeros from the fractional seconds, but keeps at least `digits` digits. */
export function withoutZeros(text: string, digits: number): string {
  const [whole = '', fraction] = text.split('.');
  const kept = Math.max(digits, fractionDigits(text));
  return fraction === undefined || kept === 0 ? whole : `${whole}.${fraction.slice(0, kept)}`;
}
