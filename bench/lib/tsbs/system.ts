/** The interface that each system under test implements. */
import type { PreparedRequest } from '../signed-requests.ts';
import type { CpuRow } from './cpu-data.ts';
import type { Query } from './queries.ts';

/** A digest of a query result, which must match across systems. */
export interface ResultDigest {
  readonly rows: number;
  /** Sum of all measure values in the result. */
  readonly sum: number;
}

export interface TimedDigest {
  /** Latency from sending the query until the client has parsed all rows. */
  readonly ms: number;
  readonly digest: ResultDigest;
}

/** A complete query result and its latency. */
export interface TimedRows {
  readonly ms: number;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly unknown[])[];
}

export interface System {
  readonly name: string;
  readonly version: string;
  /** Starts the system. It is empty on the first start and keeps its data across restarts. */
  start(): Promise<void>;
  /** Loads the rows and returns the elapsed seconds, excluding request preparation. */
  load(rows: Iterable<CpuRow>): Promise<number>;
  /** Triggers or waits for the background work that follows a load. */
  settle(): Promise<void>;
  execute(query: Query): Promise<TimedDigest>;
  /** Present if the system is queried over HTTP: its port and a request builder. */
  readonly http?: { readonly port: number; request(query: Query): PreparedRequest };
  /** CPU time of the server, or of the engine if that runs in the client's process. */
  cpuSeconds(): number;
  diskBytes(): Promise<number>;
  stop(): Promise<void>;
}

/** Computes the digest of a result by summing the columns whose names contain a measure name. */
export function digestOf(
  columns: readonly string[],
  rows: readonly (readonly unknown[])[],
): ResultDigest {
  const measures = [...columns.keys()].filter((at) => columns[at]?.includes('usage_'));
  let sum = 0;
  for (const row of rows) for (const at of measures) sum += Number(row[at] ?? 0);
  return { rows: rows.length, sum };
}

const TOLERANCE = 1e-6;

export function isSame(one: ResultDigest, other: ResultDigest): boolean {
  const difference = Math.abs(one.sum - other.sum);
  return one.rows === other.rows && difference <= TOLERANCE * Math.max(1, Math.abs(other.sum));
}
