/** Calls /v1/query, and keeps what has arrived even if the connection breaks. */
import { type IncomingMessage, request } from 'node:http';
import type { Signer } from './sign.ts';

/** Returns a query of `thousands` × 1000 numbered rows, of about 100 bytes each. */
export function manyRows(thousands: number, column = 'a * 1000 + b'): string {
  return `SELECT ${column} AS n, '${'x'.repeat(90)}' AS padding
    FROM UNNEST(sequence(0, ${thousands - 1})) AS s(a) CROSS JOIN UNNEST(sequence(0, 999)) AS t(b)`;
}

/** Divides by zero in a row that comes after several pages of either format. */
export const FAILS_LATE = manyRows(200, '1 / (a * 1000 + b - 199999)');

function tokenOf({ accessKeyId, secretAccessKey }: Signer): Record<string, string> {
  return { authorization: `Token ${accessKeyId}:${secretAccessKey}` };
}

/** Resolves when the headers have arrived. The body is not read. */
export function openResult(key: Signer, sql: string, format = 'arrow'): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const options = { method: 'POST', headers: tokenOf(key), agent: false };
    request(`${key.url}/v1/query?format=${format}`, options, resolve).on('error', reject).end(sql);
  });
}

export async function readResult(response: IncomingMessage) {
  const chunks: Buffer[] = [];
  await new Promise((resolve) => {
    response
      .on('data', (chunk) => chunks.push(chunk))
      .on('error', resolve)
      .on('close', resolve);
  });
  return {
    status: response.statusCode,
    body: Buffer.concat(chunks),
    isComplete: response.complete,
  };
}

export async function fetchResult(key: Signer, sql: string, format = 'arrow') {
  return await readResult(await openResult(key, sql, format));
}

/** Writes line protocol with nanosecond timestamps into the database `plant`. */
export async function writeLines(key: Signer, lines: readonly string[]): Promise<void> {
  const response = await fetch(`${key.url}/api/v2/write?bucket=plant&create=all`, {
    method: 'POST',
    headers: tokenOf(key),
    body: lines.join('\n'),
  });
  if (!response.ok) throw new Error(await response.text());
}
