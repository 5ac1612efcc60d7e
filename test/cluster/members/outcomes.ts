/** Any member reports the outcome of each record, regardless of which member owns its shard. */
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { expect, test } from 'vitest';
import { type BatchOutcome, RowSender } from '../../../src/import/send/api.ts';
import { signedHeaders } from '../../support/clients/sign.ts';
import { columnBatches } from '../../support/inputs/column-batches.ts';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { cluster } from '../shared-cluster.ts';

const HOSTS = 64;
const NOW_MS = Date.now();
const LATE_MS = NOW_MS - 30 * 24 * 3600 * 1000;
const PAUSE_MS = 100;

const recordsOf = (ms: number, MeasureValue: string) =>
  columnBatches(
    Array.from({ length: HOSTS }, (_, at) => ({
      Dimensions: [{ Name: 'host', Value: `h${at}` }],
      MeasureName: 'load',
      MeasureValue,
      MeasureValueType: 'DOUBLE' as const,
      Time: `${ms}000000`,
    })),
  );

function senderTo(zone: (typeof CLUSTER_ZONES)[number]): RowSender {
  const member = cluster.member(zone);
  return new RowSender({
    database: 'outcomes',
    table: 'rows',
    async post(bytes) {
      const body = Buffer.from(bytes);
      const headers = signedHeaders(member, 'Timestream_20181101.LoadColumns', body);
      const response = await fetch(member.url, { method: 'POST', headers, body });
      return ((await response.json()) as { readonly Outcomes: BatchOutcome[] }).Outcomes;
    },
    // Shards may still be changing their owners.
    pause: () => new Promise((resolve) => setTimeout(resolve, PAUSE_MS)),
  });
}

test('all members distinguish new, duplicate and conflicting records', async () => {
  const { write } = cluster.member('a');
  const names = { DatabaseName: 'outcomes', TableName: 'rows' };
  await write.send(new CreateDatabaseCommand({ DatabaseName: names.DatabaseName }));
  const late = { EnableMagneticStoreWrites: true };
  await write.send(new CreateTableCommand({ ...names, MagneticStoreWriteProperties: late }));
  for (const ms of [NOW_MS, LATE_MS]) {
    const sent = await senderTo('a').send(recordsOf(ms, '1'));
    expect(sent).toEqual({ repeated: 0, refused: [] });
    for (const zone of CLUSTER_ZONES) {
      const same = await senderTo(zone).send(recordsOf(ms, '1'));
      expect(same).toEqual({ repeated: HOSTS, refused: [] });
      const { repeated, refused } = await senderTo(zone).send(recordsOf(ms, '2'));
      expect([repeated, refused.length]).toEqual([0, HOSTS]);
    }
  }
});
