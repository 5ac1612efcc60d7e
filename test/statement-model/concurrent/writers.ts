/** Requests in each protocol, which write `count` rows that all have one series and time. */

import { compressed, requestOf } from '../../support/clients/messages.ts';
import { attributesOf, exportOf, gauge } from '../../support/clients/otlp.ts';
import { columnBatches } from '../../support/inputs/column-batches.ts';
import { apiCall, type Request } from './site.ts';

export interface Points {
  readonly database: string;
  readonly table: string;
  /** Whether the id is a dimension, and not a measure. */
  readonly isKeyed: boolean;
  readonly id: number;
  readonly v: number;
  readonly timeMs: number;
  readonly count: number;
}

export interface Writer {
  /** Whether the request has an id, by which any process recognizes it. */
  readonly hasId: boolean;
  request(points: Points, attempt: number): Request;
}

function recordsOf({ isKeyed, id, v, timeMs, count }: Points) {
  const measure = (Name: string, value: number) =>
    ({ Name, Value: `${value}`, Type: 'BIGINT' }) as const;
  const record = {
    Dimensions: isKeyed ? [{ Name: 'id', Value: `${id}` }] : [],
    MeasureName: 'metrics',
    MeasureValueType: 'MULTI',
    MeasureValues: isKeyed ? [measure('v', v)] : [measure('id', id), measure('v', v)],
    Time: `${timeMs}000000`,
    TimeUnit: 'NANOSECONDS',
  } as const;
  return Array.from({ length: count }, () => record);
}

const targetOf = ({ database, table }: Points) => `?db=${database}/${table}`;

export const WRITERS = {
  lines: {
    hasId: false,
    request(points) {
      const { isKeyed, id, v, timeMs, count } = points;
      const line = isKeyed ? `metrics,id=${id} v=${v}i` : `metrics id=${id}i,v=${v}i`;
      const body = Buffer.from(`${line} ${timeMs}000000\n`.repeat(count));
      return { path: `/write${targetOf(points)}`, headers: {}, body };
    },
  },
  records: {
    hasId: true,
    request: (points, attempt) =>
      apiCall(
        'WriteRecords',
        { DatabaseName: points.database, TableName: points.table, Records: recordsOf(points) },
        {
          'amz-sdk-invocation-id': `${points.table} ${points.v}`,
          'amz-sdk-request': `attempt=${attempt}; max=100`,
        },
      ),
  },
  bareRecords: {
    hasId: false,
    request: (points) =>
      apiCall('WriteRecords', {
        DatabaseName: points.database,
        TableName: points.table,
        Records: recordsOf(points),
      }),
  },
  bareColumns: {
    hasId: false,
    request(points) {
      const { bytes } = columnBatches(recordsOf(points))[0]!;
      const header = {
        TargetDatabaseName: points.database,
        TargetTableName: points.table,
        Bytes: bytes.length,
      };
      return apiCall(
        'LoadColumns',
        Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), bytes]),
      );
    },
  },
  import: {
    hasId: true,
    request(points, attempt) {
      const { bytes } = columnBatches(recordsOf(points))[0]!;
      const header = {
        TargetDatabaseName: points.database,
        TargetTableName: points.table,
        LoadId: `load_${points.v}`,
        Origin: `${points.v}.csv 1`,
        Positions: `1-${points.count}`,
        IsKnown: attempt > 1,
        Bytes: bytes.length,
      };
      return apiCall(
        'LoadColumns',
        Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), bytes]),
      );
    },
  },
  samples: {
    hasId: false,
    request(points, attempt) {
      const { id, v, timeMs, count } = points;
      const samples = Array.from({ length: count }, () => [v, BigInt(timeMs)] as const);
      return {
        path: `/api/v1/write${targetOf(points)}`,
        headers: {
          'content-type': 'application/x-protobuf',
          'content-encoding': 'snappy',
          ...(attempt > 1 && { 'retry-attempt': `${attempt - 1}` }),
        },
        body: compressed(requestOf([{ labels: { __name__: 'metric', id: `${id}` }, samples }])),
      };
    },
  },
  otlp: {
    hasId: false,
    request(points) {
      const { id, v, timeMs, count } = points;
      const attributes = attributesOf({ id: `${id}` });
      const point = { timeUnixNano: `${timeMs}000000`, asDouble: v, attributes };
      const metric = gauge('metric', ...Array.from({ length: count }, () => point));
      return {
        path: `/v1/metrics${targetOf(points)}`,
        headers: { 'content-type': 'application/json' },
        body: Buffer.from(JSON.stringify(exportOf(metric))),
      };
    },
  },
} satisfies Record<string, Writer>;
