/** The entry point of a thread that decodes WriteRecords. */
import { parentPort, workerData } from 'node:worker_threads';
import { assertDefined } from '../../../base/assert.ts';
import { systemClock } from '../../../host/clock.ts';
import { seriesCaches } from '../../../host/series-cache-limits.ts';
import { joinMemoryBudget } from '../../../host/thread-memory.ts';
import { post } from '../../../host/thread-messages.ts';
import { OrderDecoder } from './order-decoder.ts';
import {
  CLEAR_CACHES,
  type DecodeOrder,
  type DecodeResult,
  type WriteThreadSettings,
} from './protocol.ts';

const port = assertDefined(parentPort, 'the port of a decoding thread');
const settings = workerData as WriteThreadSettings;
seriesCaches.limitBytes = settings.cacheBytesMax;
const decoder = new OrderDecoder(settings);
joinMemoryBudget('write');

port.on('message', (order: DecodeOrder | typeof CLEAR_CACHES) => {
  if (order === CLEAR_CACHES) decoder.clearCaches();
  else post<DecodeResult>(port, decoder.decode(order, systemClock.nowMs()));
});
