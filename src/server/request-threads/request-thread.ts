/**
 * The entry point of a request thread. It serves the connections that the main thread gives it:
 * writes and small queries by itself, and all other requests by forwarding them.
 */

import { parentPort, workerData } from 'node:worker_threads';
import { Registry } from 'prom-client';
import { ThreadEndpoint, ThreadOperations } from '../../api/api.ts';
import { assertDefined } from '../../base/assert.ts';
import { ManualClock, systemClock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import { joinMemoryBudget } from '../../host/memory/thread-memory.ts';
import { saveCompileCache } from '../../host/process/compiler.ts';
import { AFTER_TURN, batchingSender } from '../../host/threads/message-batches.ts';
import type { KeyPair } from '../../host/tls/certificate.ts';
import { Dispatcher } from '../../http/dispatcher.ts';
import { decodedWritesCounter, wireMetrics } from '../../http/metrics.ts';
import { ExchangeForwarder } from '../../http/threads/exchange-forwarder.ts';
import { queryMetrics } from '../../query/execute/api.ts';
import { ZONE_MAPS } from '../../scan/api.ts';
import type {
  LogLevel,
  NewConnection,
  RequestThreadSettings,
  ToMain,
  ToThread,
} from './thread-messages.ts';

const port = assertDefined(parentPort, 'the port of a request thread');
const { verifies, defaultRegion, keyPair, cacheBytesMax, manualClock, logsDebug } =
  workerData as RequestThreadSettings;
seriesCaches.limitBytes = cacheBytesMax;
joinMemoryBudget('request', { caches: { zone_map_cache: ZONE_MAPS } });

const send = batchingSender<ToMain>(port, AFTER_TURN);
const registry = new Registry();
const forwarder = new ExchangeForwarder(send);
const clock = manualClock === undefined ? systemClock : new ManualClock(manualClock);
const operations = new ThreadOperations({ send, clock, metrics: queryMetrics(registry) });
const decodedWrites = decodedWritesCounter(registry);
const endpoint = new ThreadEndpoint({
  operations,
  forwarder,
  verifies,
  defaultRegion,
  decodedWrites,
});
const onRenewal: ((renewed: KeyPair) => void)[] = [];
const connections = { received: 0, closed: 0 };
const dispatcher = new Dispatcher({
  routes: [{ when: endpoint.accepts, handler: endpoint }, { handler: forwarder }],
  certificate: keyPair && { current: () => keyPair, onRenewal: (call) => onRenewal.push(call) },
  logger: { debug: logAt('debug'), warn: logAt('warn'), error: logAt('error') },
  metrics: wireMetrics(registry),
  onConnectionClosed: () => count('closed'),
});

function logAt(level: LogLevel): Logger[LogLevel] {
  const log = (fields: object, text: string): void => {
    if (level !== 'debug' || logsDebug) send({ kind: 'log', level, fields, text });
  };
  return log as Logger[LogLevel];
}

function count(event: keyof typeof connections): void {
  connections[event] += 1;
  send({ kind: 'connections', ...connections });
}

function receive(message: ToThread): void {
  if ('exchange' in message) {
    forwarder.receive(message);
    return;
  }
  switch (message.kind) {
    case 'key-pair':
      for (const call of onRenewal) call(message.keyPair);
      return;
    case 'scrape':
      void registry.metrics().then((text) => send({ kind: 'metrics', text }));
      return;
    case 'drain':
      void dispatcher.server.close().then(() => send({ kind: 'drained' }));
      return;
    default:
      operations.receive(message);
  }
}

port.on('message', (posted: ToThread[] | NewConnection) => {
  if (Array.isArray(posted)) {
    for (const message of posted) receive(message);
    return;
  }
  dispatcher.server.adopt(posted.socket, posted);
  count('received');
});
saveCompileCache();
