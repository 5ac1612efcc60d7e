/** Small devices send their state without a time, and often do not wait for the response. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

test('every reading is stored, although equal ones have gone unanswered', async () => {
  const server = sharedTessera();
  const sql = (text: string) => rowsOf(server.query, text);
  await sql('CREATE SCHEMA house');
  await sql('CREATE TABLE house.door (time timestamp, id varchar, open double)');
  const send = async (line: string) => {
    const socket = connect(Number(new URL(server.url).port), '127.0.0.1');
    const head = [
      'POST /write?db=house HTTP/1.1',
      'Host: localhost',
      `Authorization: Token ${server.accessKeyId}:${server.secretAccessKey}`,
      `Content-Length: ${line.length}`,
    ];
    await once(socket.end(`${head.join('\r\n')}\r\n\r\n${line}`).resume(), 'close');
  };
  for (const state of [0, 1, 0, 1, 0, 1, 0]) await send(`door,id=front open=${state}`);
  // Many of these arrive within one millisecond.
  await Promise.all(Array.from({ length: 40 }, () => send('door,id=busy open=1')));
  await expect
    .poll(() =>
      sql('SELECT id, count(*), max_by(open, time) FROM house.door GROUP BY 1 ORDER BY 1'),
    )
    .toEqual([
      ['busy', '40', '1.0'],
      ['front', '7', '0.0'],
    ]);
});
