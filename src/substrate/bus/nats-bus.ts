/**
 * The message bus on top of core NATS:
 *
 *   tessera.bus.<space>.any.<role>            requests to the role; NATS gives each to one member
 *   tessera.bus.<space>.one.<role>.<member>   requests to that member
 *   tessera.bus.<space>.beat.<role>           heartbeats
 *
 * Cells that share NATS servers use different spaces to isolate their messages. Among a role's
 * members, NATS prefers those connected to the sender's server, which is in the sender's zone. A
 * reply carries the handler's bytes, or the FAILED header if the handler threw.
 *
 * The caller owns the connection. Closing the bus only cancels its subscriptions.
 */
import { headers, type Msg, RequestError, TimeoutError } from '@nats-io/transport-node';
import { BUS_REQUESTS_MAX } from '../../base/limits/substrate.ts';
import { type ListenOptions, listen, type NatsConnection } from '../nats/api.ts';
import { type Bus, BusError, type BusHandler, type BusRequest, type Heartbeat } from './bus.ts';

const FAILED = 'Tessera-Failed';

export class NatsBus implements Bus {
  readonly #connection: NatsConnection;
  readonly #space: string;
  /** The unsubscribe functions of all active subscriptions. */
  readonly #unsubscribers = new Set<() => void>();
  #pending = 0;
  #open = true;

  constructor(connection: NatsConnection, space: string) {
    this.#connection = connection;
    this.#space = space;
  }

  async request(request: BusRequest): Promise<Uint8Array> {
    this.#requireOpen();
    if (this.#pending >= BUS_REQUESTS_MAX) {
      throw new BusError('overloaded', `${this.#pending} requests are already in flight`);
    }
    const { role, payload, timeoutMs: timeout } = request;
    this.#pending += 1;
    try {
      const reply = await this.#connection.request(this.#subjectOf(request), payload, { timeout });
      const failure = reply.headers?.get(FAILED);
      if (!failure) return reply.data;
      throw new BusError('handler-failed', `${role} failed: ${decodeURIComponent(failure)}`);
    } catch (error) {
      throw error instanceof BusError ? error : this.#toBusError(request, error);
    } finally {
      this.#pending -= 1;
    }
  }

  serve(role: string, member: string, handler: BusHandler): () => void {
    const respond = (message: Msg) => void this.#respond(message, handler);
    const ends = [
      this.#listen({ subject: this.#subject('any', role), queue: 'members' }, respond),
      this.#listen({ subject: this.#subject('one', role, member) }, respond),
    ];
    return () => {
      for (const end of ends) end();
    };
  }

  beat({ role, member, status }: Heartbeat): void {
    this.#requireOpen();
    this.#connection.publish(this.#subject('beat', role), JSON.stringify({ member, status }));
  }

  watch(role: string, onBeat: (heartbeat: Heartbeat) => void): () => void {
    return this.#listen({ subject: this.#subject('beat', role) }, (message) => {
      onBeat({ role, ...message.json<Omit<Heartbeat, 'role'>>() });
    });
  }

  async close(): Promise<void> {
    this.#open = false;
    for (const end of [...this.#unsubscribers]) end();
  }

  async #respond(message: Msg, handler: BusHandler): Promise<void> {
    const failed = headers();
    const bytes = await handler(message.data).catch((error) => {
      const what = error instanceof Error ? error.message : String(error);
      // Headers are lines of text, but an error message may contain any characters.
      failed.set(FAILED, encodeURIComponent(what || 'no reason given'));
      return undefined;
    });
    if (!this.#connection.isClosed()) message.respond(bytes, { headers: failed });
  }

  #listen(options: ListenOptions, onMessage: (message: Msg) => void): () => void {
    this.#requireOpen();
    const stop = listen(this.#connection, options, onMessage);
    const end = () => {
      if (this.#unsubscribers.delete(end)) stop();
    };
    this.#unsubscribers.add(end);
    return end;
  }

  #toBusError({ role, member, timeoutMs }: BusRequest, error: unknown): BusError {
    if (!this.#open || this.#connection.isClosed()) {
      return new BusError('closed', 'the bus is closed', error);
    }
    if (error instanceof TimeoutError) {
      return new BusError('timeout', `${role} did not reply within ${timeoutMs} ms`, error);
    }
    if (error instanceof RequestError && error.isNoResponders()) {
      const target = member === undefined ? role : `${role} as ${member}`;
      return new BusError('no-member', `no process serves ${target}`, error);
    }
    throw error;
  }

  #subjectOf({ role, member }: BusRequest): string {
    return member === undefined ? this.#subject('any', role) : this.#subject('one', role, member);
  }

  /** Encodes names as tokens of a NATS subject, which have no dots, wildcards or spaces. */
  #subject(kind: 'any' | 'one' | 'beat', ...names: readonly string[]): string {
    const tokens = names.map((name) =>
      encodeURIComponent(name).replaceAll('.', '%2E').replaceAll('*', '%2A'),
    );
    return ['tessera.bus', this.#space, kind, ...tokens].join('.');
  }

  #requireOpen(): void {
    if (!this.#open || this.#connection.isClosed()) {
      throw new BusError('closed', 'the bus is closed');
    }
  }
}
