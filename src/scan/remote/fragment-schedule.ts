/**
 * Decides which process runs which of a statement's fragments over objects, and when. Any process
 * can run them, and the first result counts.
 *
 *     waiting ─► its own process ─ failed ─► the next one ─ … ─► this process
 *                      └ overdue ─► also one that is idle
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
  readonly #loads: Map<string, number>;
  /** The processes that have failed or been overtaken. They are asked last. */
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

  /** Returns what has to be started now. */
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

  /** The caller ends the statement instead if this process has failed. */
  failed(assignment: Assignment): void {
    const task = this.#tasks.get(assignment.fragment)!;
    task.running = task.running.filter((each) => each !== assignment);
    this.#avoided.add(assignment.reader);
    this.#addLoad(assignment.reader, -1);
  }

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

/** Other fragments are cut to a size that takes well under a second. */
function subplanRows(fragment: Subtree): number {
  if (fragment.kind !== 'subplan') return 0;
  return rowsOf(extentsOf(scansIn(fragment).flatMap(({ splits }) => splits)));
}
