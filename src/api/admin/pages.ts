/**
 * Routes for operators and load balancers: /health (liveness), /ready (readiness) and /metrics
 * (Prometheus text format). The probes return JSON that includes reasons.
 */
import type { Clock } from '../../host/clock.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import { systemTimers } from '../../host/timers.ts';
import type { BufferedRoute, HttpPage } from '../../http/buffered-route.ts';
import { type Finding, Findings } from './findings.ts';

export interface OperateOptions {
  readonly readiness: Readiness;
  readonly registry: Registry;
  readonly clock: Clock;
  readonly version: string;
}

export function operateRoutes(options: OperateOptions): readonly BufferedRoute[] {
  const startedMs = options.clock.elapsedMs();
  const findings = new Findings(options.registry);
  options.readiness.whileReady(() => findings.watch(systemTimers));
  return [
    {
      method: 'GET',
      path: '/health',
      handle: () =>
        json(200, {
          // InfluxDB 2 clients also request this route, and require these fields to consider the
          // server healthy.
          name: 'tessera',
          message: 'alive',
          status: 'pass',
          version: options.version,
          uptimeSeconds: Math.floor((options.clock.elapsedMs() - startedMs) / 1000),
        }),
    },
    {
      method: 'GET',
      path: '/ready',
      async handle(_, { query }) {
        // An operator who has just repaired something must not be told to repair it again.
        if (query.has('fresh')) await findings.evaluate();
        return readyPage(options.readiness, await findings.current());
      },
    },
    {
      method: 'GET',
      path: '/metrics',
      handle: async () => ({
        status: 200,
        contentType: options.registry.contentType,
        body: await options.registry.metrics(),
      }),
    },
  ];
}

function readyPage(readiness: Readiness, found: readonly Finding[]): HttpPage {
  const { phase } = readiness;
  const findings = found.length > 0 ? { findings: found } : {};
  switch (phase.kind) {
    case 'ready':
      return readiness.problem === undefined
        ? json(200, { status: 'ready', ...findings })
        : json(503, { status: 'unfit', reason: readiness.problem, ...findings });
    case 'starting':
      return json(503, { status: 'starting', ...phase.step });
    case 'draining':
      return json(503, { status: 'draining' });
  }
}

function json(status: number, body: object): HttpPage {
  return { status, contentType: 'application/json', body: `${JSON.stringify(body)}\n` };
}

export interface StartupStep {
  /** A description such as "replaying the log". */
  readonly step: string;
  /** Progress from 0 to 1, if known. */
  readonly done?: number;
}

type Phase =
  | { readonly kind: 'starting'; readonly step: StartupStep }
  | { readonly kind: 'ready' }
  | { readonly kind: 'draining' };

/**
 * Tracks whether the process can serve requests, and its startup progress until then.
 *
 *   starting ──► ready ──► draining
 */
export class Readiness {
  readonly #checks: (() => string | undefined)[] = [];
  #phase: Phase = { kind: 'starting', step: { step: 'starting' } };
  readonly #begin: (() => () => void)[] = [];
  #end: readonly (() => void)[] = [];

  starting(step: StartupStep): void {
    this.#phase = { kind: 'starting', step };
  }

  ready(): void {
    this.#phase = { kind: 'ready' };
    this.#end = this.#begin.map((begin) => begin());
  }

  draining(): void {
    this.#phase = { kind: 'draining' };
    for (const end of this.#end) end();
    this.#end = [];
  }

  /** Calls `begin` when the process becomes ready, and the function it returns on drain. */
  whileReady(begin: () => () => void): void {
    this.#begin.push(begin);
  }

  /** Adds a check, which returns why the process cannot serve now, or else undefined. */
  require(check: () => string | undefined): void {
    this.#checks.push(check);
  }

  /** Why requests should go to other processes, although this one has started. */
  get problem(): string | undefined {
    return this.#checks.map((check) => check()).find((problem) => problem !== undefined);
  }

  get isReady(): boolean {
    return this.#phase.kind === 'ready' && this.problem === undefined;
  }

  get phase(): Phase {
    return this.#phase;
  }
}
