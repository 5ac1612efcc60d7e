/**
 * The documents of the Trino client protocol. Trino publishes no schema, so these are the fields of
 * QueryResults and its parts in the client library of version 479. A `?` marks an optional field.
 */
import { expect } from 'vitest';

type Shape = 'string' | 'number' | 'boolean' | 'any' | readonly [Shape] | Fields;
interface Fields {
  readonly [field: string]: Shape;
}

const numbers = (names: string): Fields =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, 'number']));

const LOCATION = numbers('lineNumber columnNumber');

const QUERY_RESULTS: Fields = {
  id: 'string',
  infoUri: 'string',
  'nextUri?': 'string',
  'columns?': [
    {
      name: 'string',
      type: 'string',
      typeSignature: { rawType: 'string', arguments: [{ kind: 'string', value: 'any' }] },
    },
  ],
  'data?': [['any']],
  stats: {
    state: 'string',
    queued: 'boolean',
    scheduled: 'boolean',
    ...numbers(`progressPercentage runningPercentage nodes totalSplits queuedSplits runningSplits
      completedSplits planningTimeMillis analysisTimeMillis cpuTimeMillis wallTimeMillis
      queuedTimeMillis elapsedTimeMillis finishingTimeMillis physicalInputTimeMillis processedRows
      processedBytes physicalInputBytes physicalWrittenBytes internalNetworkInputBytes
      peakMemoryBytes spilledBytes`),
  },
  'error?': {
    message: 'string',
    errorCode: 'number',
    errorName: 'string',
    errorType: 'string',
    'errorLocation?': LOCATION,
    failureInfo: {
      type: 'string',
      message: 'string',
      suppressed: ['any'],
      stack: ['string'],
      'errorLocation?': LOCATION,
    },
  },
  warnings: [{ warningCode: { code: 'number', name: 'string' }, message: 'string' }],
  'updateType?': 'string',
  'updateCount?': 'number',
};

export function expectQueryResults(page: {
  readonly columns?: unknown;
  readonly data?: unknown;
}): void {
  expect(violations(page, QUERY_RESULTS, '')).toEqual([]);
  if (page.data !== undefined) expect(page.columns, 'data needs columns').toBeDefined();
}

function violations(value: unknown, shape: Shape, path: string): readonly string[] {
  if (shape === 'any') return [];
  if (typeof shape === 'string') return typeof value === shape ? [] : [`${path} is no ${shape}`];
  if (Array.isArray(shape)) {
    if (!Array.isArray(value)) return [`${path} is no array`];
    return value.flatMap((item) => violations(item, shape[0], `${path}[]`));
  }
  const fields = (value ?? {}) as Readonly<Record<string, unknown>>;
  const unknown = Object.keys(fields).filter((name) => !(name in shape || `${name}?` in shape));
  const wrong = Object.entries(shape).flatMap(([key, inner]) => {
    const name = key.replace('?', '');
    return name !== key && !(name in fields)
      ? []
      : violations(fields[name], inner, `${path}.${name}`);
  });
  return [...unknown.map((name) => `${path}.${name} is unknown`), ...wrong];
}
