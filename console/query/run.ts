/** One execution of a statement, with the rows received so far. */
import { signal } from '@preact/signals';
import { ResultRows } from '../results/rows.ts';
import { queryPages } from '../server/query.ts';
import type { Expanded } from './macros.ts';

export type RunState = 'running' | 'done' | 'stopped' | 'failed' | 'full';

/** Maximum number of rows fetched, so that the browser does not run out of memory. */
export const ROWS_MAX = 1_000_000;
/** Minimum interval between renders while rows arrive. */
const DRAWN_EVERY_MS = 100;

let lastId = 0;

export class Run {
  /** Stays the same across auto-refreshes. */
  readonly id: number;
  /** The statement as written in the editor, with macros unexpanded. */
  readonly text: string;
  readonly expanded: Expanded;
  readonly rows = new ResultRows();
  readonly state = signal<RunState>('running');
  /** Changes when there is something new to render. */
  readonly version = signal(0);
  error: Error | undefined;
  warning: string | undefined;
  /** Reset by run(), because a statement first waits for the preceding ones. */
  startedMs = Date.now();
  endedMs: number | undefined;
  readonly #stopping = new AbortController();

  constructor(text: string, expanded: Expanded, id = ++lastId) {
    this.id = id;
    this.text = text;
    this.expanded = expanded;
  }

  get tookMs(): number {
    return (this.endedMs ?? Date.now()) - this.startedMs;
  }

  async run(): Promise<void> {
    this.startedMs = Date.now();
    try {
      await this.#fetch();
      this.#end(this.state.value === 'running' ? 'done' : this.state.value);
    } catch (error) {
      if (this.#stopping.signal.aborted) return this.#end('stopped');
      this.error = error as Error;
      this.#end('failed');
    }
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #fetch(): Promise<void> {
    let drawnMs = 0;
    for await (const page of queryPages(this.expanded.sql, this.#stopping.signal)) {
      this.rows.append(page);
      this.warning ??= page.Warning;
      if (this.rows.length >= ROWS_MAX && page.NextToken !== undefined) {
        this.state.value = 'full';
        return;
      }
      if (Date.now() - drawnMs < DRAWN_EVERY_MS) continue;
      drawnMs = Date.now();
      this.version.value += 1;
    }
  }

  #end(state: RunState): void {
    this.endedMs = Date.now();
    this.state.value = state;
    this.version.value += 1;
  }
}
