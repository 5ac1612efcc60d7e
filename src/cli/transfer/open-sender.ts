/**
 * Sends the records of an import. Tessera receives them through LoadRows, which reports an outcome
 * per row. Amazon Timestream and older servers receive WriteRecords requests.
 */
import { type TimestreamWriteClient, WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { type PartOutcome, RowSender } from '../../formats/import/api.ts';
import { replaceBody } from '../replace-body.ts';
import { RequestSender, type VersionedTable } from './request-sender.ts';
import { transferBackoff, waitToRetry } from './retry-policy.ts';

const TARGET = 'Timestream_20181101.LoadRows';

export function openSender(
  client: TimestreamWriteClient,
  to: VersionedTable & {
    /** Whether the records are those of line protocol. */
    readonly isLines: boolean;
    /** The id of the import. */
    readonly load: string | undefined;
  },
): Pick<RowSender, 'send'> {
  const backoff = transferBackoff();
  const requests = new RequestSender(client, to, backoff);
  let isKnown = true;
  const rows = new RowSender({
    ...to,
    async post(body) {
      const outcomes = await postRows(client, body);
      backoff.reset();
      return outcomes;
    },
    pause: (error) => waitToRetry(backoff, error),
  });
  return {
    async send(records) {
      if (isKnown) {
        try {
          return await rows.send(records);
        } catch (error) {
          if ((error as Error).name !== 'UnknownOperationException') throw error;
          isKnown = false;
        }
      }
      return await requests.send(records);
    },
  };
}

async function postRows(
  client: TimestreamWriteClient,
  body: string,
): Promise<readonly PartOutcome[]> {
  const command = new WriteRecordsCommand({ DatabaseName: '', TableName: '', Records: [] });
  replaceBody(command, Buffer.from(body));
  let output: { readonly Outcomes?: readonly PartOutcome[] } = {};
  command.middlewareStack.add(
    (next) => (args) => {
      (args.request as HttpRequest).headers['x-amz-target'] = TARGET;
      return next(args);
    },
    { step: 'build', name: 'ownOperation' },
  );
  // The SDK drops what the answer to WriteRecords does not have.
  command.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      const response = result.response as HttpResponse;
      if (response.statusCode !== 200) return result;
      const chunks: Uint8Array[] = [];
      for await (const chunk of response.body) chunks.push(chunk);
      const content = Buffer.concat(chunks);
      output = JSON.parse(content.toString());
      return { ...result, response: Object.assign(response, { body: content }) };
    },
    { step: 'deserialize', priority: 'low', name: 'ownAnswer' },
  );
  await client.send(command);
  return output.Outcomes ?? [];
}

interface HttpRequest {
  readonly headers: Record<string, string>;
}

interface HttpResponse {
  readonly statusCode: number;
  readonly body: AsyncIterable<Uint8Array>;
}
