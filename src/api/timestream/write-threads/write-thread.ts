/** The entry point of a thread that decodes WriteRecords. */
import { parentPort, workerData } from 'node:worker_threads';
import { assertDefined } from '../../../base/assert.ts';
import { systemClock } from '../../../host/clock.ts';
import { joinMemoryBudget } from '../../../host/thread-memory.ts';
import { post } from '../../../host/thread-messages.ts';
import { OrderDecoder } from './order-decoder.ts';
import type { DecodeOrder, DecodeResult, WriteThreadSettings } from './protocol.ts';

const port = assertDefined(parentPort, 'the port of a decoding thread');
const decoder = new OrderDecoder(workerData as WriteThreadSettings);
joinMemoryBudget('write');

port.on('message', (order: DecodeOrder) => {
  post<DecodeResult>(port, decoder.decode(order, systemClock.nowMs()));
});
