/** Limits of cells, and of the moves of accounts between them. */

// --- forwarding ---

/** Time for which a request waits while its account is being switched to another cell. @public */
export const SWITCH_WAIT_MS_MAX = 10_000;
/** Number of times that a request is forwarded, one for each former cell of its account. */
export const CELL_HOPS_MAX = 8;
/** Interval at which a process may ask the other cells for the access keys of their users. */
export const KEY_LOOKUP_MS_MIN = 250;
/** Time within which they have to answer. */
export const KEY_LOOKUP_MS_MAX = 2000;
/** Time after which a request is given up, if its cell has not answered a probe meanwhile. @public */
export const CELL_PROBE_MS_MAX = 5000;
/** Interval at which a cell asks the others what they have of each account. */
export const OTHER_CELLS_POLL_MS = 2000;

// --- moves ---

/**
 * Objects and bucket files of an account that can be moved. They are listed in one response.
 * @public
 */
export const MOVED_FILES_MAX = 200_000;
/** Attempts of one command to move an account. */
export const MOVE_ATTEMPTS_MAX = 8;
/** Rounds of copying after which a pause is tried, even if the last round was long. */
export const MOVE_ROUNDS_MAX = 5;
/** Time for which a move waits for seals, batch loads, or the removal of an earlier copy. */
export const MOVE_WAIT_MS_MAX = 600_000;
/** Timeout of one request to a cell. */
export const MOVE_CALL_MS_MAX = 120_000;
/** Characters of JSON in one metadata record of a move. Each takes up to three bytes there. */
export const MOVE_RECORD_CHARS_MAX = 300_000;
