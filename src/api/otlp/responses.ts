/**
 * The responses of OTLP/HTTP, in the encoding of the request:
 *
 *   200        ExportMetricsServiceResponse  { 1: partial_success { 1: rejected; 2: message } }
 *   4xx, 5xx   google.rpc.Status             { 1: code; 2: message }
 *
 * Clients retry after 429, 502, 503 and 504, and drop the request after any other failure.
 */

import { ProtobufWriter } from '../../codecs/protobuf/api.ts';
import type { HttpPage } from '../../http/buffered-route.ts';
import type { RequestHeaders } from '../../http/route.ts';
import type { Refusal } from '../common/protocol-endpoint.ts';

export const PROTOBUF = 'application/x-protobuf';
export const JSON_TYPE = 'application/json';

/** A refusal whose google.rpc.Code is not the usual one for its status. */
export interface StatusRefusal extends Refusal {
  readonly code?: number;
}

export const UNIMPLEMENTED = 12;
const INVALID_ARGUMENT = 3;
const CODES: Readonly<Record<number, number>> = { 401: 16, 403: 7, 404: 5, 413: 8, 503: 14 };

/** The Content-Type without its parameters. */
export function mediaTypeOf({ headers }: RequestHeaders): string {
  return (headers['content-type'] ?? '').split(';', 1)[0]!.trim().toLowerCase();
}

export function successPage(request: RequestHeaders): HttpPage {
  return page(200, request, {}, new ProtobufWriter());
}

export function partialSuccessPage(
  rejected: number,
  errorMessage: string,
  request: RequestHeaders,
): HttpPage {
  const response = new ProtobufWriter();
  response.bytes(1, numberAndMessage(rejected, errorMessage).written);
  const partialSuccess = { rejectedDataPoints: `${rejected}`, errorMessage };
  return page(200, request, { partialSuccess }, response);
}

export function statusPage(refusal: StatusRefusal, request: RequestHeaders): HttpPage {
  // A failure of the server is no reason to drop the data, which clients would do after 500.
  const status = refusal.status === 500 ? 503 : refusal.status;
  const { message, code = CODES[status] ?? INVALID_ARGUMENT } = refusal;
  return page(status, request, { code, message }, numberAndMessage(code, message));
}

/** Status and ExportMetricsPartialSuccess have the same layout. */
function numberAndMessage(number: number, message: string): ProtobufWriter {
  const writer = new ProtobufWriter();
  writer.int64(1, BigInt(number));
  writer.text(2, message);
  return writer;
}

function page(
  status: number,
  request: RequestHeaders,
  json: object,
  protobuf: ProtobufWriter,
): HttpPage {
  if (mediaTypeOf(request) !== JSON_TYPE) {
    return { status, contentType: PROTOBUF, body: protobuf.written };
  }
  // A shortened message may end within a surrogate pair, which strict parsers reject.
  const wellFormed = (_: string, value: unknown) =>
    typeof value === 'string' ? value.toWellFormed() : value;
  return { status, contentType: JSON_TYPE, body: JSON.stringify(json, wellFormed) };
}
