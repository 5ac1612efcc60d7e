/** Writes to an account by three protocols without a retry, as long as some work lasts. */
import { setTimeout } from 'node:timers/promises';
import { WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { expect } from 'vitest';
import { compressed, requestOf } from '../clients/messages.ts';
import type { Signer } from '../clients/sign.ts';
import { clientsOf } from '../servers/tessera.ts';
import { rowsOf } from '../sql/rows.ts';

let lastHost = 0;

/** Checks that each write is stored once, and resolves with the longest time that one has taken. */
export async function writeDuring(signer: Signer, work: () => Promise<unknown>): Promise<number> {
  const { write, query } = clientsOf(signer);
  const sql = (text: string) => rowsOf(query, text);
  await sql('CREATE SCHEMA IF NOT EXISTS live');
  await sql(
    'CREATE TABLE IF NOT EXISTS live.log (time timestamp, host varchar, v double) WITH (append_only = true)',
  );
  const post = async (path: string, body: string | Uint8Array, more = {}) => {
    const headers = {
      authorization: `Token ${signer.accessKeyId}:${signer.secretAccessKey}`,
      ...more,
    };
    const response = await fetch(signer.url + path, { method: 'POST', headers, body });
    expect(response.status, await response.text()).toBe(204);
  };
  const writers = [
    (host: string) => post('/api/v2/write?bucket=live', `log,host=${host} v=1`),
    (host: string) => {
      const body = compressed(
        requestOf([{ labels: { __name__: 'up', host }, samples: [[1, BigInt(Date.now())]] }]),
      );
      return post('/api/v1/write?db=live&create=all', body, { 'content-encoding': 'snappy' });
    },
    (Value: string) => {
      const Records = [
        {
          Dimensions: [{ Name: 'host', Value }],
          MeasureName: 'sdk',
          MeasureValue: '1',
          Time: `${Date.now()}`,
        },
      ];
      return write.send(
        new WriteRecordsCommand({ DatabaseName: 'live', TableName: 'prometheus', Records }),
      );
    },
  ];
  for (const writer of writers) await writer(`${++lastHost}`);
  const count = async () =>
    Number(await sql('SELECT count(*) + (SELECT count(*) FROM live.log) FROM live.prometheus'));
  let [rows, longestMs, isDone] = [await count(), 0, false];
  const writing = writers.map(async (writer) => {
    for (; !isDone; await setTimeout(50)) {
      const startMs = performance.now();
      await writer(`${++lastHost}`);
      longestMs = Math.max(longestMs, performance.now() - startMs);
      rows += 1;
    }
  });
  await Promise.all([
    ...writing,
    work().finally(() => {
      isDone = true;
    }),
  ]);
  expect(await count()).toBe(rows);
  return longestMs;
}
