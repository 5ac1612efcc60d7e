/**
 * Decides which process of a cluster runs which of a statement's *fragments* (parts of the query)
 * over objects, and when. It only keeps the state: send-fragments.ts starts what next() returns,
 * and reports the outcomes. Any process can run such a fragment, and the first result counts.
 *
 *     waiting ─► the planned process ─ failed ─► the next one ─ … ─► this process
 *                       └ overdue ─► also one that is idle (a *hedged* request)
 *
 * Unless it is one of the listed readers, the statement's own process runs a fragment only if all
 * others have failed, or if none has answered for a while.
 */
import {
  FRAGMENTS_PER_PROCESS_MAX,
  HEDGE_MS_MIN,
  READERS_SILENT_MS_MAX,
  SUBPLAN_SILENT_MS_PER_ROW,
} from '../../base/limits/cluster.ts';
import { extentsOf, fileReadsOf, rowsOf, type Subtree, scansIn } from '../../operators/api.ts';
import { byPreference } from './preferred-readers.ts';

/** The name of the statement's own process. */
export const HERE = 'this process';

export interface Assignment {
  readonly fragment: Subtree;
  readonly reader: string;
  readonly startMs: number;
  /** Whether another process is running the fragment already. */
  readonly isHedge: boolean;
  /** It aborts when another process has been faster. */
  readonly controller: AbortController;
}

interface Task {
  readonly fragment: Subtree;
  /** The processes that have not been asked yet, the preferred one first. */
  readonly untried: Set<string>;
  running: readonly Assignment[];
}

export class FragmentSchedule {
  readonly #tasks = new Map<Subtree, Task>();
  /** The number of this statement's fragments that each process is running. */
  readonly #loads: Map<string, number>;
  /** The processes that have failed, or were slower than a later attempt. They are asked last. */
  readonly #avoided = new Set<string>();
  readonly #durationsMs: number[] = [];
  readonly #startMs: number;
  /** The time without any answer after which this process takes part. */
  readonly #silentMsMax: number;
  #answeredMs: number;

  constructor(fragments: readonly Subtree[], readers: readonly string[], nowMs: number) {
    this.#loads = new Map([...readers, HERE].map((name) => [name, 0]));
    this.#startMs = nowMs;
    this.#answeredMs = nowMs;
    const rows = Math.min(...fragments.map(subplanRows));
    this.#silentMsMax = READERS_SILENT_MS_MAX + rows * SUBPLAN_SILENT_MS_PER_ROW;
    for (const fragment of fragments) {
      const first = readers.filter((name) => name === fragment.reader);
      const others = byPreference(fileReadsOf(fragment)[0]?.object.key ?? '', readers);
      const untried = new Set([...first, ...others, HERE]);
      this.#tasks.set(fragment, { fragment, untried, running: [] });
    }
  }

  get isDone(): boolean {
    return this.#tasks.size === 0;
  }

  /**
   * Returns the assignments to start: first the fragments that no process is running, and then an
   * overdue fragment for each idle process.
   */
  next(nowMs: number): readonly Assignment[] {
    const started: Assignment[] = [];
    const tasks = [...this.#tasks.values()];
    for (const task of tasks.filter(({ running }) => running.length === 0)) {
      const untried = [...task.untried];
      const reader =
        untried.find((name) => name !== HERE && !this.#avoided.has(name)) ?? untried[0]!;
      if (this.#loads.get(reader)! < FRAGMENTS_PER_PROCESS_MAX)
        started.push(this.#start(task, reader, nowMs));
    }
    const isSilent = nowMs - this.#answeredMs >= this.#silentMsMax;
    const hedgeDelayMs = this.#hedgeDelayMs();
    const isOverdue = ({ running }: Task): boolean =>
      nowMs - (running.at(-1)?.startMs ?? this.#startMs) >=
      hedgeDelayMs * Math.max(1, running.length);
    // Taking over a fragment that has not begun wastes nothing.
    tasks.sort((a, b) => a.running.length - b.running.length);
    for (const [reader, load] of this.#loads) {
      if (load > 0 || (reader === HERE ? !isSilent : this.#avoided.has(reader))) continue;
      const task = tasks.find((each) => each.untried.has(reader) && isOverdue(each));
      if (task !== undefined) started.push(this.#start(task, reader, nowMs));
    }
    return started;
  }

  /**
   * Makes the fragment available to the next process. It is not called if this process itself has
   * failed, because the caller then ends the statement.
   */
  failed(assignment: Assignment): void {
    const task = this.#tasks.get(assignment.fragment)!;
    task.running = task.running.filter((each) => each !== assignment);
    this.#avoided.add(assignment.reader);
    this.#addLoad(assignment.reader, -1);
  }

  /** Completes a fragment, and cancels the other attempts at it. */
  answered(winner: Assignment, nowMs: number): void {
    for (const each of this.#tasks.get(winner.fragment)!.running) {
      this.#addLoad(each.reader, -1);
      if (each.startMs < winner.startMs) this.#avoided.add(each.reader);
      if (each !== winner) each.controller.abort();
    }
    this.#tasks.delete(winner.fragment);
    this.#avoided.delete(winner.reader);
    this.#durationsMs.push(nowMs - winner.startMs);
    if (winner.reader !== HERE) this.#answeredMs = nowMs;
  }

  /** A fragment is overdue after twice the median duration of those that have finished. */
  #hedgeDelayMs(): number {
    const sorted = this.#durationsMs.sort((a, b) => a - b);
    const medianMs = sorted[sorted.length >> 1];
    return medianMs === undefined ? this.#silentMsMax / 2 : Math.max(HEDGE_MS_MIN, 2 * medianMs);
  }

  #start(task: Task, reader: string, startMs: number): Assignment {
    const { fragment, running } = task;
    const controller = new AbortController();
    const assignment = { fragment, reader, startMs, isHedge: running.length > 0, controller };
    task.untried.delete(reader);
    task.running = [...running, assignment];
    this.#addLoad(reader, 1);
    return assignment;
  }

  #addLoad(reader: string, fragments: number): void {
    this.#loads.set(reader, this.#loads.get(reader)! + fragments);
  }
}

/**
 * Returns the input rows of a subplan, by which the time allowed for an answer grows. Other
 * fragments count as 0, because they are cut to a size that takes well under a second.
 */
function subplanRows(fragment: Subtree): number {
  if (fragment.kind !== 'subplan') return 0;
  return rowsOf(extentsOf(scansIn(fragment).flatMap(({ splits }) => splits)));
}
