/**
 * Rejects the requests of a client that speaks only HTTP/2, which is nearly always an OpenTelemetry
 * exporter that is set to gRPC. It cannot read an HTTP/1.1 error: it would take the server for
 * unavailable, and retry. The status UNIMPLEMENTED is final, and its message names the cause.
 */
import { createServer, type Http2Server, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex, PassThrough } from 'node:stream';
import { REQUEST_HEADER_BYTES_MAX, REQUEST_HEADERS_MS_MAX } from '../base/limits/requests.ts';
import { systemTimers } from '../host/timers.ts';

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const GRPC_HEADERS = {
  ':status': 200,
  'content-type': 'application/grpc',
  'grpc-status': 12,
  'grpc-message':
    'OTLP/gRPC is not supported, nor is any other gRPC service. Export metrics by OTLP/HTTP: ' +
    'set OTEL_EXPORTER_OTLP_PROTOCOL to http/protobuf.',
};
const VERSION_NOT_SUPPORTED = { ':status': 505 };

let server: Http2Server | undefined;

export function beginsHttp2(packet: Buffer): boolean {
  return packet.toString('latin1', 0, PREFACE.length) === PREFACE;
}

/** Takes a connection over from the HTTP/1.1 parser, which has read `packet` from it. */
export function rejectHttp2(socket: Socket, packet: Buffer): void {
  const cancel = systemTimers.after(REQUEST_HEADERS_MS_MAX, () => socket.destroy());
  const [readable, writable] = [new PassThrough(), new PassThrough()];
  // @ts-expect-error Node accepts a pair of its own streams, but its types list only web streams.
  const connection = Duplex.from({ readable, writable }).on('error', () => socket.destroy());
  socket.once('close', () => {
    cancel();
    connection.destroy();
  });
  readable.write(packet);
  socket.removeAllListeners('data').pipe(readable);
  writable.pipe(socket);
  server ??= newServer();
  server.emit('connection', connection);
}

function newServer(): Http2Server {
  const settings = { maxConcurrentStreams: 8, maxHeaderListSize: REQUEST_HEADER_BYTES_MAX };
  return createServer({ settings, maxSessionMemory: 1 }).on(
    'stream',
    (stream: ServerHttp2Stream, headers) => {
      // The request has been rejected, so it does not matter if the client resets it.
      stream.on('error', () => {});
      if (stream.destroyed || stream.closed) return;
      const isGrpc = headers['content-type']?.startsWith('application/grpc');
      stream.respond(isGrpc ? GRPC_HEADERS : VERSION_NOT_SUPPORTED, { endStream: true });
      stream.session?.close();
    },
  );
}
