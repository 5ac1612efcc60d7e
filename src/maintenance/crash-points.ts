/**
 * Names the moments of background work at which a crash leaves something behind. The work reports
 * each one, so that a test can end the process there and see what the next start does. Outside of
 * tests these reports have no effect.
 */
export const CRASH_POINTS = [
  /** The tile has a second tile above it, by the metadata. */
  'cut: recorded',
  /** The generation takes no more writes, by the metadata. */
  'seal: frozen',
  /** No write into the generation is under way any more. */
  'seal: drained',
  /** The drafts are written, but may not be durable. */
  'seal: written',
  /** At least one draft is an object now, but no tile names it yet. */
  'seal: put one',
  'seal: put all',
  /** The tile has the objects instead of the generations; these are still in the log. */
  'seal: recorded',
  /** The log has forgotten the generations. */
  'seal: trimmed',
  'expire: recorded',
  'divide: recorded',
  'merge: recorded',
  'compact: written',
  'compact: put',
  /** The tile has the new objects. Those that were replaced may be deleted or not. */
  'compact: recorded',
  'change: written',
  /** An object has a successor without the rows that a statement deletes, but no tile has it. */
  'change: put',
  /** All tiles have the new objects. */
  'change: recorded',
] as const;

export type CrashPoint = (typeof CRASH_POINTS)[number];

export type ReachCrashPoint = (point: CrashPoint) => void;
