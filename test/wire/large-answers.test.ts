/**
 * Tests multi-page results, whose buffers the server reuses. A response that is still being sent to
 * a slow client must stay intact, whatever other clients fetch meanwhile.
 */
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { assertDefined } from '../../src/base/assert.ts';
import { signedHeaders } from '../support/clients/sign.ts';
import { sharedTessera } from '../support/servers/shared-tessera.ts';

const tessera = sharedTessera();

/** The result has five pages, and each row has a distinct string. */
const SQL = `SELECT n, rpad(CAST(n AS VARCHAR), 450, '.') FROM UNNEST(SEQUENCE(1, 10000)) AS t(n)`;

interface Page {
  readonly NextToken?: string;
  readonly Rows: readonly { readonly Data: readonly { readonly ScalarValue: string }[] }[];
}

function requestOf(token?: string): { readonly headers: Record<string, string>; body: Buffer } {
  const input = { QueryString: SQL, ...(token && { NextToken: token }) };
  const body = Buffer.from(JSON.stringify(input));
  return { headers: signedHeaders(tessera, 'Timestream_20181101.Query', body), body };
}

async function pageOf(token?: string): Promise<Page> {
  const { headers, body } = requestOf(token);
  const answer = await fetch(tessera.url, { method: 'POST', headers, body });
  return (await answer.json()) as Page;
}

const firstOf = (page: Page) => Number(page.Rows[0]?.Data[0]?.ScalarValue);

/** Expects consecutive rows starting at `first`, each with its string. */
function expectWhole(page: Page, first: number): void {
  const rows = page.Rows.map(({ Data }) => Data.map(({ ScalarValue }) => ScalarValue));
  expect(rows).toEqual(rows.map((_, at) => [`${first + at}`, `${first + at}`.padEnd(450, '.')]));
}

test('a multi-page result arrives complete and in order', async () => {
  let next = 1;
  let pages = 0;
  for (let token: string | undefined = '', isFirst = true; token !== undefined; isFirst = false) {
    const page: Page = await pageOf(isFirst ? undefined : token);
    expectWhole(page, next);
    next += page.Rows.length;
    pages += 1;
    token = page.NextToken;
  }
  expect(next).toBe(10_001);
  expect(pages).toBeGreaterThan(4);
});

/** Requests one page many times over one connection, and reads nothing until resumed. */
function slowReader(token: string, times: number) {
  const { hostname, port } = new URL(tessera.url);
  const { headers, body } = requestOf(token);
  const lines = Object.entries({ ...headers, 'content-length': `${body.length}` });
  const head = `POST / HTTP/1.1\r\n${lines.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`;
  const socket = connect(Number(port), hostname);
  for (let i = 0; i < times; i++) socket.write(Buffer.concat([Buffer.from(head), body]));
  return {
    async read(): Promise<readonly Page[]> {
      const pages: Page[] = [];
      let received = Buffer.alloc(0);
      for await (const part of socket) {
        received = Buffer.concat([received, part as Buffer]);
        for (;;) {
          const headEnd = received.indexOf('\r\n\r\n') + 4;
          const length = /content-length: (\d+)/i.exec(received.toString('latin1', 0, headEnd));
          if (headEnd < 4 || length === null) break;
          const end = headEnd + Number(length[1]);
          if (received.length < end) break;
          pages.push(JSON.parse(received.toString('utf8', headEnd, end)));
          received = received.subarray(end);
        }
        if (pages.length === times) break;
      }
      return pages;
    },
  };
}

test('a slow client gets its page intact while others fetch all later pages', async () => {
  const first = await pageOf();
  const secondToken = assertDefined(first.NextToken, 'a token');
  const second = await pageOf(secondToken);
  // The responses are larger than the socket buffers of one connection.
  const slow = slowReader(secondToken, 16);
  await new Promise((resolve) => setTimeout(resolve, 500));
  for (let token = second.NextToken; token !== undefined;) token = (await pageOf(token)).NextToken;
  const pages = await slow.read();
  expect(pages.length).toBe(16);
  for (const page of pages) expectWhole(page, firstOf(second));
});
