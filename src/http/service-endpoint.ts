/** An endpoint that serves another AWS service's protocol on the API port. */
import type { IncomingMessage, ServerResponse } from 'node:http';

/** The operation and status of a served request, for metrics. */
export interface Served {
  readonly operation: string;
  readonly status: number;
}

export interface ServiceEndpoint {
  /** Whether the request is for this endpoint, based on its signature. */
  takes(request: IncomingMessage): boolean;
  /** Whether this endpoint is the fallback for a request that matches no operation or route. */
  takesRest?(request: IncomingMessage): boolean;
  /** Always sends a response, even on failure. */
  serve(request: IncomingMessage, response: ServerResponse): Promise<Served>;
}
