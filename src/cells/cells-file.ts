/**
 * Reads the file that all cells and their endpoint discovery share:
 *
 *   {
 *     "cells": {
 *       "cell1": { "ingest": "http://10.0.0.1:8453", "query": "http://10.0.0.1:8453" },
 *       "cell2": { "ingest": "http://10.0.0.2:8453", "query": "http://10.0.0.2:8453" }
 *     },
 *     "accounts": { "123456789012": "cell2" },
 *     "defaultCell": "cell1",
 *     "cachePeriodMinutes": 5
 *   }
 *
 * A file is accepted as a whole or not at all. The error message names the member that is not
 * valid, its value, and the accepted values.
 */
import type { Cell, CellMap } from './cell-directory.ts';

/** Thrown when the file is not valid. */
export class InvalidCells extends Error {
  override readonly name = 'InvalidCells';
}

/** The structure of the file's JSON. */
export interface CellsJson {
  readonly cells: Readonly<Record<string, { readonly ingest: string; readonly query: string }>>;
  readonly accounts?: Readonly<Record<string, string>>;
  readonly defaultCell: string;
  readonly cachePeriodMinutes?: number;
}

/** Long enough to outlast a restart of the discovery service, short enough to move an account. */
const CACHE_PERIOD_MINUTES_DEFAULT = 5;
/** One day, which is the period that Timestream returns. */
const CACHE_PERIOD_MINUTES_MAX = 1440;
/** A cell's name must be a valid DNS label, and is also used as a directory name. */
const CELL_NAME = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const ACCOUNT_ID = /^\d{12}$/;

/** Throws InvalidCells if the text is not valid. */
export function parseCells(text: string): CellMap {
  const file = membersOf(parseJson(text), 'the file', [
    'cells',
    'accounts',
    'defaultCell',
    'cachePeriodMinutes',
  ]);
  const cells = new Map(
    Object.entries(membersOf(file['cells'], 'cells')).map(([name, cell]) => [
      name,
      readCell(name, cell),
    ]),
  );
  const cellNamed = (name: unknown, at: string): string => {
    if (typeof name === 'string' && cells.has(name)) return name;
    throw invalid(at, name, `the name of a cell: ${[...cells.keys()].join(', ')}`);
  };
  if (cells.size === 0) throw invalid('cells', file['cells'], 'at least one cell');
  return {
    cells,
    accounts: new Map(
      Object.entries(membersOf(file['accounts'] ?? {}, 'accounts')).map(([account, cell]) => {
        if (!ACCOUNT_ID.test(account)) throw invalid('a name in accounts', account, '12 digits');
        return [account, cellNamed(cell, `accounts.${account}`)];
      }),
    ),
    defaultCell: cellNamed(file['defaultCell'], 'defaultCell'),
    cachePeriodMinutes: readCachePeriod(file['cachePeriodMinutes']),
  };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new InvalidCells(`it is not JSON: ${(error as Error).message}`);
  }
}

function readCell(name: string, value: unknown): Cell {
  if (!CELL_NAME.test(name)) {
    throw invalid('a name in cells', name, 'lower-case letters, digits and hyphens, 63 at most');
  }
  const cell = membersOf(value, `cells.${name}`, ['ingest', 'query']);
  const address = (api: 'ingest' | 'query') => readAddress(cell[api], `cells.${name}.${api}`);
  return { name, addresses: { ingest: address('ingest'), query: address('query') } };
}

/** An address may have no path, because SDKs use only its host and port. */
function readAddress(value: unknown, at: string): URL {
  const url = typeof value === 'string' && URL.canParse(value) ? new URL(value) : undefined;
  const isAddress = url && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`;
  if (isAddress) return url;
  throw invalid(at, value, 'an address without a path, such as http://10.0.0.1:8453');
}

function readCachePeriod(value: unknown): number {
  if (value === undefined) return CACHE_PERIOD_MINUTES_DEFAULT;
  const isPeriod = Number.isInteger(value) && Number(value) >= 1;
  if (isPeriod && Number(value) <= CACHE_PERIOD_MINUTES_MAX) return Number(value);
  const expected = `a whole number from 1 to ${CACHE_PERIOD_MINUTES_MAX}`;
  throw invalid('cachePeriodMinutes', value, expected);
}

/** If `names` is given, other keys are rejected, so that a typo is not silently ignored. */
function membersOf(
  value: unknown,
  at: string,
  names?: readonly string[],
): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw invalid(at, value, 'an object');
  }
  const unknownKey = names && Object.keys(value).find((name) => !names.includes(name));
  if (unknownKey !== undefined) {
    throw new InvalidCells(`${at} has a member '${unknownKey}'; expected ${names?.join(', ')}`);
  }
  return value as Readonly<Record<string, unknown>>;
}

const SHOWN_CHARS_MAX = 100;

function invalid(at: string, value: unknown, expected: string): InvalidCells {
  const is = value === undefined ? 'missing' : JSON.stringify(value).slice(0, SHOWN_CHARS_MAX);
  return new InvalidCells(`${at} is ${is}; expected ${expected}`);
}
