/** Reads the warning of a statement, which is a member of the response that the SDK leaves out. */
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import type { Tessera } from '../servers/tessera.ts';

/** Runs a statement whose result has one page. */
export async function warningOf({ query }: Tessera, sql: string): Promise<string | undefined> {
  const command = new QueryCommand({ QueryString: sql });
  let warning: string | undefined;
  command.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      const response = result.response as { body: Readable | Buffer };
      response.body = await buffer(response.body as Readable);
      warning = JSON.parse(response.body.toString()).Warning;
      return result;
    },
    { step: 'deserialize', priority: 'low' },
  );
  await query.send(command);
  return warning;
}
