/** Calls an operation that Timestream does not have, signed and retried by the AWS SDK. */
import { buffer } from 'node:stream/consumers';
import {
  DeleteDatabaseCommand,
  type TimestreamWriteClient,
} from '@aws-sdk/client-timestream-write';
import { replaceBody } from './replace-body.ts';

/** Resolves with the parsed response. Errors are those of the SDK. */
export async function callOperation(
  client: TimestreamWriteClient,
  operation: string,
  body: Uint8Array,
): Promise<unknown> {
  // Any command will do: its target and body are replaced before it is signed.
  const command = new DeleteDatabaseCommand({ DatabaseName: 'any' });
  replaceBody(command, body);
  command.middlewareStack.add(
    (next) => (args) => {
      const { headers } = args.request as { headers: Record<string, string> };
      headers['x-amz-target'] = `Timestream_20181101.${operation}`;
      return next(args);
    },
    { step: 'build', priority: 'high' },
  );
  let response: Uint8Array = new Uint8Array(0);
  command.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      const message = result.response as { body: AsyncIterable<Uint8Array> | Uint8Array };
      response = await buffer(message.body as AsyncIterable<Uint8Array>);
      message.body = response;
      return result;
    },
    { step: 'deserialize', priority: 'low' },
  );
  await client.send(command);
  return JSON.parse(Buffer.from(response).toString());
}
