/** The settings of a write, as parameters of the request that forwards its records to an owner. */
import type { WriteSettings } from '../ingest/api.ts';

/** Returns parameters to append to a query string. Older members ignore those they do not know. */
export function settingsQuery(settings: WriteSettings): string {
  const { load, takenMs, arrivalOffset, source } = settings;
  return [
    settings.isLoad ? '&load=1' : settings.isInsert && '&insert=1',
    load !== '' && `&id=${load}`,
    settings.isReported && '&told=1',
    settings.expectsConflicts && '&conflicts=1',
    takenMs !== undefined && `&taken=${takenMs}`,
    settings.isSentAgain && '&again=1',
    `&invocation=${settings.invocation}`,
    arrivalOffset !== undefined && `&arrival=${arrivalOffset}`,
    source !== '' && `&source=${encodeURIComponent(source)}`,
    settings.isProbe && '&probe=1',
  ]
    .filter((parameter) => parameter !== false)
    .join('');
}

export function readSettings(query: URLSearchParams, settings: WriteSettings): void {
  const [taken, arrival] = [query.get('taken'), query.get('arrival')];
  settings.isLoad = query.has('load');
  settings.isInsert = query.has('insert');
  settings.load = query.get('id') ?? '';
  settings.isReported = query.has('told') || settings.isLoad;
  settings.expectsConflicts = query.has('conflicts');
  if (taken !== null) settings.takenMs = Number(taken);
  settings.isSentAgain = query.has('again');
  settings.invocation = Number(query.get('invocation')) || 0;
  if (arrival !== null) settings.arrivalOffset = BigInt(arrival);
  settings.source = query.get('source') ?? '';
  settings.isProbe = query.has('probe');
  settings.fencingTokens = query.get('tokens') ?? '';
}
