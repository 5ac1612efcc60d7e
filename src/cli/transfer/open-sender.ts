/**
 * Sends the records of an import. Tessera receives them through LoadColumns, which reports an
 * outcome per row. Amazon Timestream and older servers receive WriteRecords requests.
 */
import { type TimestreamWriteClient, WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { type BatchOutcome, RowSender, type SenderOptions } from '../../import/send/api.ts';
import { replaceBody } from '../replace-body.ts';
import { RequestSender, type VersionedTable } from './request-sender.ts';
import { transferBackoff, waitToRetry } from './retry-policy.ts';

const TARGET = 'Timestream_20181101.LoadColumns';

export function openSender(
  client: TimestreamWriteClient,
  to: VersionedTable & Pick<SenderOptions, 'load' | 'isHistory'>,
  onFallback: () => void,
): { readonly sender: Pick<RowSender, 'send'>; readonly streams: SenderOptions } {
  const backoff = transferBackoff();
  const requests = new RequestSender(client, to, backoff);
  let hasLoadColumns = true;
  const streams: SenderOptions = {
    ...to,
    async post(body) {
      const outcomes = await postRows(client, body);
      backoff.reset();
      return outcomes;
    },
    pause: (error) => waitToRetry(backoff, error),
  };
  const rows = new RowSender(streams);
  const sender: Pick<RowSender, 'send'> = {
    async send(batches) {
      if (hasLoadColumns) {
        try {
          return await rows.send(batches);
        } catch (error) {
          if ((error as Error).name !== 'UnknownOperationException') throw error;
          hasLoadColumns = false;
          onFallback();
        }
      }
      return await requests.send(batches);
    },
  };
  return { sender, streams };
}

async function postRows(
  client: TimestreamWriteClient,
  body: Uint8Array,
): Promise<readonly BatchOutcome[]> {
  const command = new WriteRecordsCommand({ DatabaseName: '', TableName: '', Records: [] });
  replaceBody(command, Buffer.from(body.buffer, body.byteOffset, body.length));
  let output: { readonly Outcomes?: readonly BatchOutcome[] } = {};
  command.middlewareStack.add(
    (next) => (args) => {
      (args.request as HttpRequest).headers['x-amz-target'] = TARGET;
      return next(args);
    },
    { step: 'build', name: 'ownOperation' },
  );
  // The SDK drops members that a WriteRecords response does not have.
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
    { step: 'deserialize', priority: 'low', name: 'ownResponse' },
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
