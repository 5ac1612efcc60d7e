/** Tests `tessera compare` as a proxy between a client and two servers whose rows differ. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  TimestreamWriteClient,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { expect, test } from 'vitest';
import { startTessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const PUMPS = { DatabaseName: 'plant', TableName: 'pumps' };

function record(flow: string, minutesAgo: number) {
  return {
    Dimensions: [{ Name: 'pump', Value: 'north' }],
    MeasureName: 'flow',
    MeasureValue: flow,
    Time: String(Date.now() - minutesAgo * 60_000),
  };
}

test("clients get the first server's responses, and differences are reported", async () => {
  const open = { args: ['--in-memory', '--auth', 'none'] };
  const [first, second] = await Promise.all([startTessera(open), startTessera(open)]);
  for (const { write } of [first, second]) {
    await write.send(new CreateDatabaseCommand(PUMPS));
    await write.send(new CreateTableCommand(PUMPS));
  }
  const program = join(process.cwd(), 'bin', 'tessera.cjs');
  const both = ['--source', first.url, '--endpoint', second.url, '--port', '0'];
  const proxy = spawn(process.execPath, [program, 'compare', ...both]);
  let told = '';
  const url = await new Promise<string>((resolve) => {
    proxy.stdout.on('data', (chunk: Buffer) => {
      told += chunk;
      const found = /TIMESTREAM_QUERY=(\S+)/.exec(told)?.[1];
      if (found !== undefined) resolve(found);
    });
  });
  const settings = {
    endpoint: url,
    region: 'us-east-1',
    credentials: { accessKeyId: 'any', secretAccessKey: 'any' },
  };
  const write = new TimestreamWriteClient(settings);
  const query = new TimestreamQueryClient(settings);
  await write.send(new WriteRecordsCommand({ ...PUMPS, Records: [record('1.5', 2)] }));
  const sql = 'SELECT measure_value::double FROM plant.pumps';
  // The second server may be queried after later rows have arrived, which the conditions exclude.
  expect(await rowsOf(query, `${sql} WHERE measure_value::double = 1.5`)).toEqual([['1.5']]);
  await expect(rowsOf(query, 'SELECT nothing')).rejects.toThrow('does not exist');
  await second.write.send(new WriteRecordsCommand({ ...PUMPS, Records: [record('7.5', 1)] }));
  const different = `${sql} WHERE measure_value::double IN (1.5, 7.5)`;
  expect(await rowsOf(query, different)).toEqual([['1.5']]);
  // Programs that get the address from the environment ask for it first. Python takes a whole URL.
  const discovery = await fetch(url, {
    method: 'POST',
    headers: { 'x-amz-target': 'Timestream_20181101.DescribeEndpoints', 'user-agent': 'Boto3/1' },
    body: '{}',
  });
  expect(await discovery.json()).toMatchObject({ Endpoints: [{ Address: url }] });
  // The SDK of JavaScript has no such integers, and others do.
  const late = { ...record('2.5', 3), Version: 0 };
  const answer = await fetch(url, {
    method: 'POST',
    headers: { 'x-amz-target': 'Timestream_20181101.WriteRecords' },
    body: JSON.stringify({ ...PUMPS, Records: [late] }).replace('n":0', 'n":9007199254740995'),
  });
  expect(answer.status).toBe(200);
  const next = { ...late, MeasureValue: '3.5', Version: 9007199254740996 };
  await first.write.send(new WriteRecordsCommand({ ...PUMPS, Records: [next] }));
  const Records = [record('4.5', 4), record('5.5', 100_000), record('6.5', 5)];
  await expect(write.send(new WriteRecordsCommand({ ...PUMPS, Records }))).rejects.toMatchObject({
    RejectedRecords: [{ RecordIndex: 1 }],
  });
  const summary = text(proxy.stderr);
  const ended = new Promise((resolve) => proxy.on('close', resolve));
  proxy.kill('SIGTERM');
  expect(await ended).toBe(1);
  expect(told).toContain(`different: ${different}\n  1 rows are extra, such as`);
  expect(await summary).toContain('1 responses were equal, 1 were not.');
  const accepted = `${sql} WHERE measure_value::double BETWEEN 4 AND 7 ORDER BY 1`;
  expect(await rowsOf(second.query, accepted)).toEqual([['4.5'], ['6.5']]);
  await Promise.all([first.dispose(), second.dispose()]);
});
