/** Answers of the API's port to clients of other services, whose protocols are unlike its own. */
import type { IncomingMessage, ServerResponse } from 'node:http';

/** What was answered, for metrics. */
export interface Served {
  readonly operation: string;
  readonly status: number;
}

export interface ServiceEndpoint {
  /** Whether the request is for this door, by its signature. */
  takes(request: IncomingMessage): boolean;
  /** Whether the door takes a request for which there is neither an operation nor a route. */
  takesRest?(request: IncomingMessage): boolean;
  /** Answers the request, whatever happens. */
  serve(request: IncomingMessage, response: ServerResponse): Promise<Served>;
}
