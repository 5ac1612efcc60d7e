/**
 * The endpoint for IAM (user management) and STS (caller identity). Both use AWS's older Query
 * protocol, with form-encoded requests and XML responses:
 *
 *   Action=GetUser&UserName=ann  ──►  <GetUserResponse><GetUserResult>…
 *
 * Each service is a table of operations (sts.ts, iam.ts). Requests are recognized by the service
 * name in their signature, so they can share the API port.
 */

import { type CallerOf, type Claim, IamError, type KeyGuard } from '../../access/api.ts';
import type { Caller } from '../../base/caller.ts';
import { SERVICE_ERRORS, ServiceError } from '../../base/errors.ts';
import { IAM_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import { systemClock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import { randomUuid } from '../../host/random-id.ts';
import { BodyBuffers } from '../../http/body-buffers.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { HttpRequest } from '../../http/messages.ts';
import { decode, encodingOf, readRawBody } from '../../http/read-body.ts';
import { claimOf, isForRoot, originOf } from '../../http/request-info.ts';
import type { RouteHandler } from '../../http/route.ts';
import {
  type SecretLookup,
  SignatureVerifier,
  type SignedService,
} from '../../http/sigv4/sigv4.ts';
import { type XmlMembers, xmlOf } from '../s3/xml.ts';
import { Parameters } from './parameters.ts';

export interface QueryCall {
  readonly caller: Caller;
  readonly parameters: Parameters;
}

/** Returns the members of the result, if the operation has one. */
export type QueryOperation = (
  call: QueryCall,
) => XmlMembers | undefined | Promise<XmlMembers | undefined>;

export interface QueryApi {
  readonly service: SignedService;
  /** The XML namespace of the service's responses. */
  readonly space: string;
  readonly operations: Readonly<Record<string, QueryOperation>>;
  /** The parameters that each operation supports, if it has any. */
  readonly parameters: Readonly<Record<string, readonly string[]>>;
}

export interface QueryApiEndpointOptions {
  /** Secrets of access keys; undefined if authentication is off (`--auth none`). */
  readonly secretOf: SecretLookup | undefined;
  readonly callerOf: CallerOf;
  readonly guard: KeyGuard;
  /** The region of unsigned requests. */
  readonly region: string;
  readonly logger: Pick<Logger, 'error'>;
}

/** Operations that change nothing. */
const READS = /:(Get|List|Simulate)/;

/** The operation, the version of its API, and the signature, if it is in the URL. */
const OF_ALL = /^(Action|Version|X-Amz-.*)$/i;

interface QueryResponse {
  readonly operation: string;
  readonly status: number;
  readonly body: string;
}

/** Returns a predicate for requests to the root that are signed for a service, by header or URL. */
export function isQueryApiCall(service: SignedService): (request: HttpRequest) => boolean {
  const scope = `/${service}/aws4_request`;
  return (request) => {
    const { method, headers, url = '' } = request;
    if (!isForRoot(request) || (method !== 'POST' && method !== 'GET')) return false;
    if (headers.authorization?.includes(scope) === true) return true;
    if (!url.startsWith('/?')) return false;
    return new URLSearchParams(url.slice(2)).get('X-Amz-Credential')?.endsWith(scope) === true;
  };
}

export class QueryApiEndpoint implements RouteHandler {
  readonly operation: string;
  readonly #api: QueryApi;
  readonly #options: QueryApiEndpointOptions;
  readonly #verifier: SignatureVerifier | undefined;
  readonly #bodies = new BodyBuffers();

  constructor(api: QueryApi, options: QueryApiEndpointOptions) {
    this.operation = api.service;
    this.#api = api;
    this.#options = options;
    const { secretOf } = options;
    this.#verifier = secretOf && new SignatureVerifier(secretOf, api.service);
  }

  async serve(exchange: Exchange): Promise<undefined> {
    const { request, response } = exchange;
    const requestId = randomUuid();
    const { operation, status, body } = await this.#respond(request, requestId);
    exchange.operation = operation;
    exchange.closeIfDraining();
    if (!request.complete) response.setHeader('connection', 'close');
    const length = Buffer.byteLength(body);
    const headers = { 'content-type': 'text/xml', 'content-length': length };
    response.writeHead(status, { ...headers, 'x-amzn-requestid': requestId }).end(body);
  }

  async #respond(request: HttpRequest, RequestId: string): Promise<QueryResponse> {
    const { service, space } = this.#api;
    try {
      const claim = claimOf(request, RequestId, service);
      const { name, run, ...call } = await this.#read(request, claim);
      const result = await this.#runAudited(
        { ...claim, operation: `${service}:${name}` },
        run,
        call,
      );
      const members = {
        ...(result && { [`${name}Result`]: result }),
        ResponseMetadata: { RequestId },
      };
      const body = xmlOf(`${name}Response`, members, space);
      return { operation: `${service}:${name}`, status: 200, body };
    } catch (thrown) {
      const { code, status, message } = refusalOf(thrown);
      if (status >= 500) {
        this.#options.logger.error(
          { requestId: RequestId, service, err: thrown },
          'request failed',
        );
      }
      const Type = status >= 500 ? 'Receiver' : 'Sender';
      const members = { Error: { Type, Code: code, Message: message }, RequestId };
      return { operation: service, status, body: xmlOf('ErrorResponse', members, space) };
    }
  }

  /** Executes an operation, and records the change or denial in the audit log. */
  async #runAudited(claim: Claim, run: QueryOperation, call: QueryCall) {
    const { auditLog } = this.#options.guard;
    const { caller, parameters } = call;
    const user = parameters.text('UserName');
    const resource = user === undefined ? parameters.text('PolicyArn') : `user/${user}`;
    const event = { ...claim, ...caller, resource };
    try {
      const result = await run(call);
      if (!READS.test(claim.operation)) auditLog.changed(event);
      return result;
    } catch (error) {
      auditLog.refused(event, refusalOf(error).code);
      throw error;
    }
  }

  /** Throws ServiceError for a parameter that would otherwise be silently ignored. */
  #requireKnown(operation: string, parameters: Parameters): void {
    const known = this.#api.parameters[operation] ?? [];
    const other = parameters.names().find((name) => !known.includes(name) && !OF_ALL.test(name));
    if (other === undefined) return;
    const text = `${other} of ${operation} is not supported by this server.`;
    throw new ServiceError('ValidationException', text);
  }

  /** Reads and verifies the request, and finds its operation. */
  async #read(request: HttpRequest, claim: Claim) {
    const { method = 'POST', url = '/' } = request;
    const body = await readRawBody(request, this.#bodies, IAM_BODY_BYTES_MAX);
    try {
      const headers = request.headers as Readonly<Record<string, string | undefined>>;
      const signed = { method, url, headers, body: body.raw };
      const verify = () => this.#verifier?.verify(signed, systemClock.nowMs());
      const principal = this.#options.guard.watch(claim, verify);
      const { callerOf, region } = this.#options;
      const origin = originOf(request, principal?.region ?? region);
      const encoding = encodingOf(request);
      const form = encoding ? await decode(body.raw, encoding, IAM_BODY_BYTES_MAX) : body.raw;
      const parameters = new Parameters(url, form);
      const name = parameters.text('Action') ?? '';
      const { operations, service } = this.#api;
      const run = Object.hasOwn(operations, name) ? operations[name] : undefined;
      if (run !== undefined) {
        this.#requireKnown(name, parameters);
        return { name, run, caller: await callerOf(principal?.accessKeyId, origin), parameters };
      }
      const known = Object.keys(operations).join(', ');
      throw new ServiceError(
        'UnknownOperationException',
        `Could not find operation ${name.slice(0, 60)}. Of ${service}, this server has ${known}.`,
      );
    } finally {
      body.release();
    }
  }
}

interface Refusal {
  readonly code: string;
  readonly status: number;
  readonly message: string;
}

/** The Query protocol uses different codes for the same errors. */
const CODES: Readonly<Record<string, readonly [code: string, status: number]>> = {
  AccessDeniedException: ['AccessDenied', 403],
  IncompleteSignatureException: ['IncompleteSignature', 400],
  InvalidSignatureException: ['SignatureDoesNotMatch', 403],
  MissingAuthenticationTokenException: ['MissingAuthenticationToken', 403],
  ServiceUnavailableException: ['ServiceUnavailable', 503],
  ThrottlingException: ['Throttling', 400],
  UnknownOperationException: ['InvalidAction', 400],
  UnrecognizedClientException: ['InvalidClientTokenId', 403],
  ValidationException: ['ValidationError', 400],
};

function refusalOf(thrown: unknown): Refusal {
  if (thrown instanceof IamError) {
    return { code: thrown.code, status: thrown.status, message: thrown.message };
  }
  if (thrown instanceof ServiceError && SERVICE_ERRORS[thrown.name].status < 500) {
    const [code, status] = CODES[thrown.name] ?? ['InvalidInput', 400];
    return { code, status, message: thrown.message };
  }
  if (thrown instanceof ServiceError && thrown.name === 'ServiceUnavailableException') {
    return { code: 'ServiceUnavailable', status: 503, message: thrown.message };
  }
  const message = 'The request could not be carried out. The log of the server has the reason.';
  return { code: 'ServiceFailure', status: 500, message };
}
