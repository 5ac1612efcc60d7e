/** Encodes the `QueryResults` documents of the Trino client protocol. */
import { randomId } from '../../host/random-id.ts';
import type { HttpPage } from '../../http/buffered-route.ts';
import type { ResultColumn } from '../../query/analyse/api.ts';
import { queryError } from './errors.ts';
import { trinoType } from './types.ts';

const QUERY_ID_LENGTH = 26;

export interface QueryResponse {
  /** Absent if the query service has not run the statement. */
  readonly id?: string;
  readonly columns?: readonly object[] | undefined;
  /** The rows as JSON, without the enclosing brackets. */
  readonly data?: Uint8Array | undefined;
  readonly nextUri?: string | undefined;
  readonly progress?: number;
  readonly bytesScanned?: number;
  readonly updateType?: string;
  readonly updateCount?: number;
  readonly warning?: string | undefined;
  readonly error?: object;
}

/** Statistics that clients require, but that are not measured. */
const UNMEASURED = Object.fromEntries(
  `planningTimeMillis analysisTimeMillis cpuTimeMillis wallTimeMillis queuedTimeMillis
   elapsedTimeMillis finishingTimeMillis physicalInputTimeMillis processedRows peakMemoryBytes
   physicalWrittenBytes internalNetworkInputBytes spilledBytes queuedSplits`
    .split(/\s+/)
    .map((name) => [name, 0]),
);

const NO_EFFECT = { code: 0, name: 'NO_EFFECT' };

export function respond(response: QueryResponse): HttpPage {
  const { id = randomId(QUERY_ID_LENGTH), columns, data, warning, ...members } = response;
  const isRunning = members.nextUri !== undefined;
  const { progress = isRunning ? 0 : 100, bytesScanned = 0, ...rest } = members;
  const stats = {
    state: isRunning ? 'RUNNING' : members.error ? 'FAILED' : 'FINISHED',
    queued: false,
    scheduled: true,
    nodes: 1,
    progressPercentage: progress,
    runningPercentage: isRunning ? 100 - progress : 0,
    totalSplits: 1,
    runningSplits: Number(isRunning),
    completedSplits: Number(!isRunning),
    processedBytes: bytesScanned,
    physicalInputBytes: bytesScanned,
    ...UNMEASURED,
  };
  const warnings = warning === undefined ? [] : [{ warningCode: NO_EFFECT, message: warning }];
  const head = JSON.stringify({ id, infoUri: 'about:blank', columns }).slice(0, -1);
  const tail = JSON.stringify({ ...rest, stats, warnings }).slice(1);
  if (data === undefined) return json(`${head},${tail}`);
  return json(Buffer.concat([Buffer.from(`${head},"data":[`), data, Buffer.from(`],${tail}`)]));
}

/** Rethrows anything that is not a statement error. */
export function failed(thrown: unknown, id?: string): HttpPage {
  return respond({ ...(id && { id }), error: queryError(thrown) });
}

/** `isPrecise` is whether the client supports more than millisecond precision. */
export function columnOf({ name, type }: ResultColumn, isPrecise: boolean): object {
  const { name: written, signature } = trinoType(type, isPrecise);
  return { name, type: written, typeSignature: signature };
}

export function json(body: HttpPage['body']): HttpPage {
  return { status: 200, contentType: 'application/json', body };
}
