/**
 * Guesses the table that a WriteRecords or Query request is about, without decoding its records or
 * parsing its SQL. A gateway uses it to choose a member, so a wrong guess costs only time.
 */
import type { NamedTable } from '../../cluster/api.ts';
import type { HttpRequest } from '../../http/messages.ts';
import { claimedKey } from '../../http/sigv4/authorization.ts';
import { OPERATIONS, operationOf } from './operations/table.ts';

/** Enough for a name of 256 characters, with its key and punctuation. */
const FIELD_BYTES = 320;
const FIELD_VALUE = /^"\w+"\s*:\s*"([\w.-]+)"/;
/** The first FROM clause of a statement is searched for in this many bytes. */
const STATEMENT_BYTES = 4096;
/** The statement is inside a JSON string, in which quotes and line breaks are escaped. */
const QUOTE = String.raw`(?:\\"|\\u0022)`;
const NAME = String.raw`(?:${QUOTE}([\w.-]{1,256})${QUOTE}|(\w{1,256}))`;
const FROM = new RegExp(String.raw`FROM(?:\s|\\[nrt])+${NAME}\.${NAME}`, 'i');

export function namedTableOf(request: HttpRequest, body: Uint8Array): NamedTable | undefined {
  const operation = operationOf(String(request.headers['x-amz-target']));
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
  let names: readonly (string | undefined)[] = [];
  if (operation === OPERATIONS['WriteRecords']) {
    names = [fieldOf(bytes, 'DatabaseName'), fieldOf(bytes, 'TableName')];
  } else if (operation === OPERATIONS['Query']) {
    names = FROM.exec(bytes.toString('latin1', 0, STATEMENT_BYTES))?.slice(1) ?? [];
  }
  const [database, table] = names.filter((name) => name !== undefined);
  if (database === undefined || table === undefined) return undefined;
  return { accessKeyId: claimedKey('', request.headers.authorization), database, table };
}

function fieldOf(body: Buffer, name: string): string | undefined {
  const at = body.indexOf(`"${name}"`);
  return at < 0 ? undefined : FIELD_VALUE.exec(body.toString('latin1', at, at + FIELD_BYTES))?.[1];
}
