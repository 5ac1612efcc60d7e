/**
 * Crash injection points: the steps of background work after which a crash leaves partial state.
 * Tests kill the process at each one and check the recovery. They have no effect outside tests.
 */
export const CRASH_POINTS = [
  /** The cut is committed to the metadata log. */
  'cut: recorded',
  /** The freeze is committed, so the generation accepts no new writes. */
  'seal: frozen',
  /** No writes to the generation are in flight. */
  'seal: drained',
  /** The staging files are written, but may not be durable. */
  'seal: written',
  /** At least one object is stored, but no tile references it yet. */
  'seal: put one',
  'seal: put all',
  /** The objects have replaced the generations, whose rows are still in the WAL. */
  'seal: recorded',
  /** The WAL has been truncated. */
  'seal: trimmed',
  'expire: recorded',
  'divide: recorded',
  'merge: recorded',
  'compact: written',
  'compact: put',
  /** The tile has the new objects. The replaced ones may or may not have been deleted. */
  'compact: recorded',
  'retile: written',
  'retile: put',
  /** One step is committed, so the window has objects of several levels. */
  'retile: recorded',
  'change: written',
  /** An object's replacement is stored, but no tile references it yet. */
  'change: put',
  /** A part of a large change is in the metadata log, but not its commit. */
  'change: staged',
  /** All tiles have the new objects. */
  'change: recorded',
  'load: written',
  /** An object of a bulk load is stored, but no tile references it yet. */
  'load: put',
  /** Its tile has it, but the rows that it has left over have not been written. */
  'load: recorded',
  /** The rows of an aborted transaction are removed from some of its times. */
  'rollback: part',
] as const;

export type CrashPoint = (typeof CRASH_POINTS)[number];

export type ReachCrashPoint = (point: CrashPoint) => void;
