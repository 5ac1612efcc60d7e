/**
 * Prometheus's protocols, at their usual paths and at those that InfluxDB 1 gave them:
 *
 *   POST /api/v1/write?db=database[/table]     remote write 1.0 and 2.0
 *   POST /api/v1/read?db=database[/table]      remote read
 *   POST /api/v1/prom/write, /api/v1/prom/read
 *   POST /prometheus/database[/table]/api/v1/write, …/read
 *
 * All bodies are protobuf, compressed by Snappy.
 */

import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import { REMOTE_WRITE_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import { freeBytes } from '../../host/memory/garbage-collection.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import type { HttpPage, RequestHead } from '../../http/buffered-route.ts';
import { chargeSeries, SAMPLE_RULES, type Series } from '../../ingest/api.ts';
import type { ProtocolEndpoint, Refusal, RequestDeps } from '../common/protocol-endpoint.ts';
import { requireTable, writeBody } from '../common/write-body.ts';
import { WriteReport } from '../common/write-report.ts';
import { LOCATIONS, remoteTable } from './locations.ts';
import { readSamples } from './remote-read.ts';
import { asVersion1, beginsAsVersion2 } from './remote-write-2.ts';
import { RemoteWriteReader } from './remote-write-reader.ts';
import { decompressSnappyInSlices } from './snappy.ts';

const VERSION_2 = 'io.prometheus.write.v2.Request';
/** Message types that senders can name in Content-Type. The first is the default. */
const MESSAGES = ['prometheus.WriteRequest', VERSION_2];

export function prometheusEndpoints(): readonly ProtocolEndpoint[] {
  const known = new BytesCache<Series | string>(seriesCaches, chargeSeries);
  const common = {
    noun: 'sample',
    bodyBytesMax: REMOTE_WRITE_BODY_BYTES_MAX,
    ownEncoding: 'snappy',
    refusesHead,
    failure: textPage,
  } as const;
  return ['/api/v1', '/api/v1/prom', ...LOCATIONS].flatMap((path): readonly ProtocolEndpoint[] => [
    {
      ...common,
      protocol: 'remote_write',
      path: `${path}/write`,
      write: (body, head, deps) => write(body, head, deps, { path, known }),
      success: writtenPage,
      failure: (refusal, report) => ({ ...(report && writtenPage(report)), ...textPage(refusal) }),
    },
    {
      ...common,
      protocol: 'remote_read',
      path: `${path}/read`,
      write: (body, head, deps) =>
        readSamples(body, head, remoteTable(path, head, deps.catalog), deps),
    },
  ]);
}

async function write(
  body: Uint8Array,
  head: RequestHead,
  deps: RequestDeps,
  { path, known }: { readonly path: string; readonly known: BytesCache<Series | string> },
): Promise<WriteReport> {
  const destination = remoteTable(path, head, deps.catalog);
  const { database, table, creates } = destination;
  requireTable(deps.caller, { database, table });
  await deps.tables.needDatabase(destination, deps.caller);
  const sent = await decompressSnappyInSlices(body, REMOTE_WRITE_BODY_BYTES_MAX);
  const isVersion2 = messageOf(head) === VERSION_2 || beginsAsVersion2(sent);
  const content = isVersion2 ? await asVersion1(sent) : sent;
  const report = new WriteReport();
  const request = { ...SAMPLE_RULES, bytes: content.length, database, table, creates, report };
  const { extras } = await writeBody(
    request,
    deps,
    (writer) => new RemoteWriteReader({ body: content, writer, report }, known),
  );
  freeBytes(sent);
  report.stored += extras.markers.length;
  // As in earlier releases, such a sample never fails a request. The rejection log tells of it.
  await extras.store(request, deps, () => {
    report.stored--;
    report.skipped++;
  });
  if (report.failed > 0) deps.names.recountIfFull({ database, table }, deps.caller);
  return report;
}

/** Rejects a request whose headers describe an unsupported body. */
function refusesHead(head: RequestHead): Refusal | undefined {
  const encoding = head.headers['content-encoding'] ?? 'snappy';
  if (encoding.toLowerCase() !== 'snappy') {
    return { status: 415, message: `Content-Encoding must be snappy, not ${encoding}` };
  }
  const message = messageOf(head);
  if (message === undefined || MESSAGES.includes(message)) return undefined;
  // This response makes senders fall back to an older protocol version.
  return { status: 415, message: `proto must be ${MESSAGES.join(' or ')}, not ${message}` };
}

function messageOf({ headers }: RequestHead): string | undefined {
  return /;\s*proto="?([^\s;"]+)/i.exec(headers['content-type'] ?? '')?.[1];
}

/** Reports the stored counts to 2.0 senders. Deliberately skipped samples count as stored. */
function writtenPage({ stored, skipped }: WriteReport): HttpPage {
  const headers = {
    'X-Prometheus-Remote-Write-Samples-Written': `${stored + skipped}`,
    'X-Prometheus-Remote-Write-Histograms-Written': '0',
    'X-Prometheus-Remote-Write-Exemplars-Written': '0',
  };
  return { status: 204, contentType: 'text/plain', headers, body: '' };
}

function textPage({ status, message }: Refusal): HttpPage {
  return { status, contentType: 'text/plain; charset=utf-8', body: `${message}\n` };
}
