/** Sends loads that are too large to be held in memory as prepared requests. */
import { sendAll } from './load.ts';
import type { PreparedRequest } from './signed-requests.ts';

/** Default limit on the total size of the requests that are prepared at a time. */
const PREPARED_BYTES_MAX = 100e6;

/** Returns the seconds spent sending, excluding the time to prepare requests between batches. */
export async function sendInBatches(
  port: number,
  requests: Iterable<PreparedRequest> | AsyncIterable<PreparedRequest>,
  connections: number,
  preparedBytesMax = PREPARED_BYTES_MAX,
): Promise<number> {
  let seconds = 0;
  let batch: PreparedRequest[] = [];
  let bytes = 0;
  const send = async (): Promise<void> => {
    seconds += (await sendAll(port, batch, connections)).seconds;
    batch = [];
    bytes = 0;
  };
  for await (const request of requests) {
    batch.push(request);
    bytes += request.body.length;
    if (bytes > preparedBytesMax) await send();
  }
  await send();
  return seconds;
}
