/** A write without an id appends its rows once, however often it has to be sent. */
import { randomUUID } from 'node:crypto';
import { describe, expect, test, vi } from 'vitest';
import { START_MS } from '../../../../test/support/components/new-catalog.ts';
import { CONTEXT, newIngest, requestOf } from '../../../../test/support/components/new-ingest.ts';
import { ServiceError } from '../../../base/errors.ts';
import type { RequestContext } from '../operation.ts';
import { loadRows } from './load-rows.ts';
import { writeRecords } from './write-records.ts';

const RECORD = {
  Dimensions: [{ Name: 'host', Value: 'a' }],
  MeasureName: 'cpu',
  MeasureValue: '1.5',
  Time: String(START_MS),
};
const ROW = `${START_MS},a,1.5\n`;
const HEADER = {
  TargetDatabaseName: 'iot',
  TargetTableName: 'sensors',
  Columns: ['time', 'host', 'cpu'],
  DataModel: {
    TimeColumn: 'time',
    DimensionMappings: [{ SourceColumn: 'host' }],
    MixedMeasureMappings: [{ SourceColumn: 'cpu', MeasureValueType: 'DOUBLE' }],
  },
  Bytes: ROW.length,
};

describe.each([
  ['WriteRecords', writeRecords, JSON.stringify(requestOf([RECORD, RECORD]))],
  ['LoadRows', loadRows, `${JSON.stringify(HEADER)}\n${ROW}`.repeat(2)],
])('%s of two equal rows', (_, make, body) => {
  async function appending() {
    const world = await newIngest();
    const traits = { isAppendOnly: true };
    await world.catalog.own.updateTable({ database: 'iot', table: 'sensors', traits });
    const [handler, write] = [make(world), world.ingest.write.bind(world.ingest)];
    return {
      afterBatch: (then: () => Promise<unknown>) =>
        vi.spyOn(world.ingest, 'write').mockImplementationOnce(async (batch, account) => {
          const outcome = await write(batch, account);
          await then();
          return outcome;
        }),
      /** Resolves with the rows that the table then has. */
      async send(context: Partial<RequestContext> = {}) {
        await handler(Buffer.from(body), { ...CONTEXT, ...context });
        return world.rows().length;
      },
    };
  }

  test('stores them once after a failure, and again after a success', async () => {
    const { afterBatch, send } = await appending();
    afterBatch(() => Promise.reject(new ServiceError('ThrottlingException', 'full')));
    await expect(send()).rejects.toThrow('full');
    expect([await send(), await send()]).toEqual([2, 4]);
  });

  test('stores them once if the client retries while its first attempt is running', async () => {
    const { afterBatch, send } = await appending();
    const client = new AbortController();
    afterBatch(() => {
      client.abort();
      return send();
    });
    expect(await send({ signal: () => client.signal })).toBe(2);
  });

  test('stores them once if a gateway sends them again', async () => {
    const { send } = await appending();
    const [first, second] = [randomUUID(), randomUUID()];
    await send({ fencingTokens: first });
    expect(await send({ fencingTokens: `!${first},${second}` })).toBe(2);
    expect(await send({ fencingTokens: randomUUID() })).toBe(4);
  });
});
