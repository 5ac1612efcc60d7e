/** A column renamed on one member is the same column on all others, whichever name clients send. */
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { expect, it } from 'vitest';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { cluster } from '../shared-cluster.ts';

const names = { DatabaseName: 'renaming', TableName: 'sensors' };
const ROUNDS = 4;

it('writes to any member right after a column is renamed go to that column', async () => {
  const members = CLUSTER_ZONES.map((zone) => cluster.member(zone));
  const [first] = members;
  if (first === undefined) throw new Error('a member');
  await first.write.send(new CreateDatabaseCommand({ DatabaseName: names.DatabaseName }));
  await first.write.send(new CreateTableCommand(names));
  const startMs = Date.now();
  let written = 0;
  // Each host has its own position in space, so the rows belong to different members.
  const write = async (member: typeof first, dimension: string, measure: string) => {
    const at = written++;
    const record = {
      Dimensions: [{ Name: dimension, Value: `h${at}` }],
      MeasureName: 'climate',
      MeasureValueType: 'MULTI' as const,
      MeasureValues: [{ Name: measure, Value: '1', Type: 'BIGINT' as const }],
      Time: String(startMs),
    };
    await member.write.send(new WriteRecordsCommand({ ...names, Records: [record] }));
  };
  await Promise.all(members.map((member) => write(member, 'host0', 'heat0')));
  for (let round = 0; round < ROUNDS; round++) {
    const [old, next] = [round, round + 1];
    const { query } = members[round % members.length] ?? first;
    const rename = 'ALTER TABLE renaming.sensors RENAME COLUMN';
    await rowsOf(query, `${rename} heat${old} TO heat${next}`);
    await rowsOf(query, `${rename} host${old} TO host${next}`);
    await Promise.all(
      members.flatMap((member) => [
        write(member, `host${next}`, `heat${next}`),
        write(member, `host${old}`, `heat${old}`),
        write(member, 'host0', 'heat0'),
      ]),
    );
  }
  const sql = `SELECT count(*), sum(heat${ROUNDS}), count(host${ROUNDS}) FROM renaming.sensors`;
  for (const { query } of members) {
    expect(await rowsOf(query, sql)).toEqual([[`${written}`, `${written}`, `${written}`]]);
    expect(await rowsOf(query, 'DESCRIBE renaming.sensors')).toHaveLength(4);
  }
});
