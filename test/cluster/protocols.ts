/** Sends the same points in each protocol that a member accepts. */
import { WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { compressed, requestOf } from '../support/clients/messages.ts';
import { attributesOf, exportOf, gauge } from '../support/clients/otlp.ts';
import type { Tessera } from '../support/servers/tessera.ts';

interface Point {
  readonly writer: string;
  readonly name: string;
  readonly value: number;
  readonly timeMs: number;
}

interface Target {
  readonly member: Tessera;
  readonly database: string;
  readonly table: string;
  readonly signal: AbortSignal;
}

export interface Protocol {
  /** The column that holds the values. */
  readonly value: string;
  /** Resolves if the points are acknowledged. */
  send(target: Target, points: readonly Point[]): Promise<unknown>;
}

export const PROTOCOLS = {
  records: {
    value: 'measure_value::bigint',
    send({ member, database, table, signal }, points) {
      const Records = points.map(({ writer, name, value, timeMs }) => ({
        Dimensions: [{ Name: 'writer', Value: writer }],
        MeasureName: name,
        MeasureValueType: 'BIGINT' as const,
        MeasureValue: String(value),
        Time: String(timeMs),
      }));
      const input = { DatabaseName: database, TableName: table, Records };
      return member.write.send(new WriteRecordsCommand(input), { abortSignal: signal });
    },
  },
  lines: {
    value: 'spelled',
    send(target, points) {
      const lines = points.map(
        ({ writer, name, value, timeMs }) =>
          `${name},writer=${writer} n=${value}i,spelled="${value}" ${timeMs}000000`,
      );
      return post(target, '/write', lines.join('\n'), {});
    },
  },
  samples: {
    value: 'measure_value::double',
    send(target, points) {
      const series = points.map(({ writer, name, value, timeMs }) => ({
        labels: { __name__: name, writer },
        samples: [[value, BigInt(timeMs)] as const],
      }));
      const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
      return post(target, '/api/v1/write', compressed(requestOf(series)), headers);
    },
  },
  otlp: {
    value: 'measure_value::double',
    send(target, points) {
      const metrics = points.map(({ writer, name, value, timeMs }) =>
        gauge(name, {
          timeUnixNano: `${timeMs}000000`,
          asDouble: value,
          attributes: attributesOf({ writer }),
        }),
      );
      const headers = { 'content-type': 'application/json' };
      return post(target, '/v1/metrics', JSON.stringify(exportOf(...metrics)), headers);
    },
  },
} satisfies Record<string, Protocol>;

async function post(
  { member, database, table, signal }: Target,
  path: string,
  body: string | Uint8Array,
  headers: Readonly<Record<string, string>>,
): Promise<void> {
  const authorization = `Bearer ${member.accessKeyId}:${member.secretAccessKey}`;
  const response = await fetch(`${member.url}${path}?db=${database}/${table}`, {
    method: 'POST',
    headers: { authorization, ...headers },
    body: Buffer.from(body),
    signal,
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${text}`);
}
