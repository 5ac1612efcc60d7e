/** The ways of writing. Each fills the table of its name, and may be repeated after a failure. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { scaled } from '../../harness/scale.ts';
import { promqlClient } from '../../promql/client.ts';
import { attributesOf, exportOf, gauge, postOtlp } from '../../support/clients/otlp.ts';
import { runCommand, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

export interface Reading {
  readonly device: number;
  readonly timeMs: number;
  value: number;
}

export interface Protocol {
  readonly table: string;
  /** The column of the values. */
  readonly column: string;
  readonly devices: number;
  readonly retentionDays?: number;
  readonly rowsPerRequest: number;
  send(server: Tessera, readings: readonly Reading[], directory: string): Promise<unknown>;
}

const SINGLE = 'measure_value::double';

export const LINES: Protocol = {
  table: 'lines',
  column: 'level',
  devices: scaled(4000, 1000),
  // A window for re-tiling spans a sixteenth of this, and has to fit two tiles of a day.
  retentionDays: 44,
  rowsPerRequest: 2000,
  async send({ url, accessKeyId, secretAccessKey }, readings) {
    const response = await fetch(`${url}/write?db=fleet&precision=ms`, {
      method: 'POST',
      headers: { authorization: `Bearer ${accessKeyId}:${secretAccessKey}` },
      body: readings
        .map(({ device, timeMs, value }) => `lines,device=${device} level=${value} ${timeMs}\n`)
        .join(''),
    });
    if (response.status !== 204) throw new Error(await response.text());
  },
};

export const REMOTE_WRITE: Protocol = {
  table: 'prometheus',
  column: SINGLE,
  devices: 500,
  rowsPerRequest: 500,
  send: (server, readings) =>
    promqlClient(server, 'fleet').write(
      readings.map(({ device, timeMs, value }) => ({
        labels: { __name__: 'level', device: String(device) },
        samples: [
          [value, BigInt(timeMs)],
          ['stale', BigInt(timeMs + 1000)],
        ],
      })),
    ),
};

export const PROTOCOLS: readonly Protocol[] = [
  LINES,
  REMOTE_WRITE,
  {
    table: 'records',
    column: SINGLE,
    devices: 400,
    rowsPerRequest: 100,
    send({ write }, readings) {
      const Records = readings.map(({ device, timeMs, value }) => ({
        Dimensions: [{ Name: 'device', Value: String(device) }],
        MeasureName: 'level',
        MeasureValue: String(value),
        Time: String(timeMs),
      }));
      return write.send(
        new WriteRecordsCommand({ DatabaseName: 'fleet', TableName: 'records', Records }),
      );
    },
  },
  {
    table: 'otlp',
    column: SINGLE,
    devices: 200,
    rowsPerRequest: 500,
    async send(server, readings) {
      const points = readings.map(({ device, timeMs, value }) => ({
        attributes: attributesOf({ device: String(device) }),
        timeUnixNano: `${timeMs}000000`,
        asDouble: value,
      }));
      const request = exportOf(gauge('level', ...points));
      const { status, body } = await postOtlp(server, request, { 'x-tessera-db': 'fleet/otlp' });
      if (status !== 200 || body.partialSuccess) throw new Error(JSON.stringify(body));
    },
  },
  {
    table: 'inserted',
    column: 'level',
    devices: 50,
    rowsPerRequest: 100,
    send({ query }, readings) {
      const rows = readings.map(
        ({ device, timeMs, value }) => `(from_milliseconds(${timeMs}), '${device}', ${value})`,
      );
      return rowsOf(query, `INSERT INTO fleet.inserted (time, device, level) VALUES ${rows}`);
    },
  },
  {
    table: 'imported',
    column: 'level',
    devices: 200,
    rowsPerRequest: 1000,
    async send({ dataDir }, readings, directory) {
      const file = join(directory, 'readings.csv');
      const lines = readings.map(
        ({ device, timeMs, value }) => `${new Date(timeMs).toISOString()},${device},${value}\n`,
      );
      await writeFile(file, `time,device,level\n${lines.join('')}`);
      const args = ['import', file, '--table', 'fleet.imported', '--data', dataDir];
      const { code, stderr } = await runCommand([...args, '--progress', `${file}.progress`]);
      if (code !== 0) throw new Error(stderr);
    },
  },
];
