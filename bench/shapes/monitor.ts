/** Watches the memory and the event-loop delay of a server while it is under load. */
import { readFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import type { BenchServer } from '../lib/server.ts';

/** The resident size and the consumers of the memory budget, from one scrape. */
export interface MemorySample {
  readonly residentBytes: number;
  readonly consumers: ReadonlyMap<string, number>;
}

const SCRAPE_MS = 500;
const RESIDENT = /^tessera_process_resident_memory_bytes (\S+)/m;
const CONSUMER = /^tessera_memory_consumer_bytes\{consumer="(\w+)"\} (\S+)/gm;
const DELAY = /^tessera_event_loop_delay_max_seconds (\S+)/m;

export class Monitor {
  /** The kernel's high-water mark, which also covers the time between scrapes. */
  peakBytes = 0;
  /** The scrape with the largest resident size. */
  largest: MemorySample = { residentBytes: 0, consumers: new Map() };
  /** The longest event-loop delay that the server has reported, if it has this metric. */
  delayMs: number | undefined;
  readonly #server: BenchServer;
  readonly #longestProbeMs = new Float64Array(new SharedArrayBuffer(8));
  readonly #probe: Worker;
  readonly #timer: NodeJS.Timeout;

  constructor(server: BenchServer) {
    this.#server = server;
    this.#probe = new Worker(new URL('./health-probe.js', import.meta.url), {
      workerData: { port: server.port, longestMs: this.#longestProbeMs },
    });
    // The probe fails only if the server has died, which the writers report.
    this.#probe.on('error', () => {});
    this.#timer = setInterval(() => void this.#scrape(), SCRAPE_MS);
  }

  get probeMs(): number {
    return this.#longestProbeMs[0] ?? 0;
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.#scrape();
    await this.#probe.terminate();
  }

  async #scrape(): Promise<void> {
    let text: string;
    try {
      const status = readFileSync(`/proc/${this.#server.pid}/status`, 'utf8');
      this.peakBytes = Math.max(
        this.peakBytes,
        Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0) * 1024,
      );
      text = await (await fetch(`${this.#server.url}/metrics`)).text();
    } catch {
      // The server has died, which the writers report.
      return;
    }
    const delay = DELAY.exec(text)?.[1];
    if (delay !== undefined) this.delayMs = Math.max(this.delayMs ?? 0, Number(delay) * 1000);
    const residentBytes = Number(RESIDENT.exec(text)?.[1] ?? 0);
    if (residentBytes <= this.largest.residentBytes) return;
    const consumers = [...text.matchAll(CONSUMER)].map(
      ([, name = '', bytes]) => [name, Number(bytes)] as const,
    );
    this.largest = { residentBytes, consumers: new Map(consumers) };
  }
}
