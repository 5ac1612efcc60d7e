/** Limits of the clock-skew guard, the data directory lock and health checks. */

// --- clocks ---

/**
 * Largest clock jump that is trusted immediately. A wrong time zone causes a larger jump, and a
 * restart usually takes less time.
 */
export const CLOCK_STEP_MS_MAX = 15 * 60_000;
/**
 * Longest time for which a forward jump is distrusted. Retention follows the new time only after
 * the clock has run for as long as it jumped, up to this limit. That gives an operator or NTP time
 * to correct it.
 */
export const CLOCK_AHEAD_WAIT_MS_MAX = 24 * 3_600_000;
/** Longest time for which a backward jump is distrusted. Such a jump cannot expire rows early. */
export const CLOCK_BEHIND_WAIT_MS_MAX = 10 * 60_000;
/**
 * A further jump of more than this restarts the wait for a distrusted clock. Machines that sleep
 * overnight or over a weekend jump by less.
 */
export const CLOCK_LEAP_MS_MAX = 7 * 24 * 3_600_000;
/**
 * Interval at which the time is saved for the next start, which treats the missing time as a jump.
 */
export const CLOCK_KEPT_EVERY_MS = 60_000;
/** Interval of the warning that retention is paused because the clock is distrusted. */
export const CLOCK_WARNING_EVERY_MS = 3_600_000;

// --- the data directory lock ---

/**
 * Interval at which a starting server polls the process that holds the lock, even a stopped one.
 */
export const LOCK_POLL_MS = 500;
/**
 * Time to wait for a killed process to exit. It suffices even for hundreds of gigabytes of memory.
 */
export const LOCK_ENDING_MS_MAX = 60_000;
/** Consecutive heartbeats that may fail for lack of disk space or file descriptors: one minute. */
export const LOCK_HEARTBEATS_FAILED_MAX = 30;

// --- findings: what is wrong with a process ---

/** Interval between health checks. */
export const FINDINGS_POLL_MS = 30_000;
/** Number of health checks over which counters are compared: ten minutes. */
export const FINDINGS_WINDOW_POLLS = 20;
/** Maximum age of a cached health check for /ready, which load balancers poll every second. */
export const FINDINGS_FRESH_MS = 5000;
/** Time that `tessera doctor` waits for a process to answer. */
export const DOCTOR_WAIT_MS_MAX = 5000;
