/**
 * Classifies DuckDB's errors, so that callers can handle them by kind:
 *
 *   user           The statement or its data caused it: error('…') in SQL, an error thrown by a
 *                  function or a scan, an overflow, a failed cast.
 *   out-of-memory  The statement needs more memory than the limit, even with data on disk.
 *   out-of-disk    There is no disk space for data that does not fit the memory.
 *   interrupted    interrupt() was called, the signal was aborted, or the engine closes.
 *   internal       Everything else: an error in generated SQL, a failed assertion, a file that
 *                  cannot be read, a bug in DuckDB.
 *
 * DuckDB reports errors as strings. The engine sets `errors_as_json` so that the string includes
 * the exception type. When a TypeScript callback throws, DuckDB propagates only the message. The
 * message is therefore prefixed with an id, which ThrownErrors uses to recover the original error.
 */
import { AssertionError } from '../base/assert.ts';

export type EngineErrorKind = 'interrupted' | 'out-of-memory' | 'out-of-disk' | 'user' | 'internal';

export class EngineError extends Error {
  override readonly name = 'EngineError';
  readonly kind: EngineErrorKind;
  /**
   * DuckDB's name of the exception, such as 'Out of Range'. It is undefined if the error is not
   * from DuckDB.
   */
  readonly exceptionType: string | undefined;

  constructor(
    kind: EngineErrorKind,
    message: string,
    options?: { readonly exceptionType?: string | undefined; readonly cause?: unknown },
  ) {
    super(message, options?.cause === undefined ? undefined : { cause: options.cause });
    this.kind = kind;
    this.exceptionType = options?.exceptionType;
  }
}

/**
 * Maximum number of thrown errors retained until DuckDB reports them. It never reports those thrown
 * inside TRY().
 */
const THROWN_REMEMBERED_MAX = 256;
const MARK = '\uE0F1';
const MARKED = new RegExp(`${MARK}(\\d+)${MARK}`);

/** Keeps errors that are thrown in callbacks, because DuckDB passes on their message alone. */
export class ThrownErrors {
  readonly #errors = new Map<number, unknown>();
  #next = 1;

  /** Returns the tagged error to throw to DuckDB instead of `error`. */
  mark(error: unknown): Error {
    const number = this.#next++;
    this.#errors.set(number, error);
    if (this.#errors.size > THROWN_REMEMBERED_MAX) {
      for (const oldest of this.#errors.keys()) {
        this.#errors.delete(oldest);
        break;
      }
    }
    return new Error(`${MARK}${number}${MARK}${messageOf(error)}`);
  }

  take(number: number): unknown {
    const error = this.#errors.get(number);
    this.#errors.delete(number);
    return error;
  }
}

/** DuckDB reports a damaged object as "Invalid Input" with its path, which clients must not see. */
const IS_ABOUT_A_FILE = /\bfile '[^']*\.parquet'/i;

/** Matches DuckDB's spill limit error, and the OS errors for a full disk or an exceeded quota. */
const IS_ABOUT_SPACE = /max_temp_directory_size|No space left on device|Disk quota exceeded/;

/** Whether this is a file system or network error, whose message may also contain a path. */
function isSystemError(error: unknown): boolean {
  return error instanceof Error && 'syscall' in error;
}

/** DuckDB cannot plan some correlated subqueries, such as those with a FULL JOIN. */
const IS_ABOUT_CORRELATION = /flattening correlated subquery|join on correlated columns/;

/** Turns an error of DuckDB's binding into an EngineError. */
export function toEngineError(error: unknown, thrown: ThrownErrors): EngineError {
  if (error instanceof EngineError) return error;
  const { exceptionType, text } = readDuckdbText(messageOf(error));
  const marked = MARKED.exec(text);
  if (marked === null) {
    const kind = kindOf(exceptionType, text);
    const message = kind === 'user' ? withoutLocation(text) : text;
    return new EngineError(kind, message, { exceptionType, cause: error });
  }
  const cause = thrown.take(Number(marked[1])) ?? error;
  if (cause instanceof EngineError) return cause;
  const isOurs = cause instanceof AssertionError || isSystemError(cause);
  const kind = isOurs ? 'internal' : 'user';
  const message = text.slice(marked.index + marked[0].length);
  // If an allocation in DuckDB fails inside a callback, the callback rethrows DuckDB's own error.
  if (readDuckdbJson(message) !== undefined) {
    return toEngineError(new Error(message, { cause }), thrown);
  }
  return new EngineError(kind, message, { exceptionType, cause });
}

export function interruptedError(): EngineError {
  return new EngineError('interrupted', 'the query was interrupted');
}

interface DuckdbText {
  readonly exceptionType: string | undefined;
  readonly text: string;
}

/**
 * Errors of queries are JSON, which follows a prefix if they occur during planning. Those of
 * opening and connecting are plain text.
 */
function readDuckdbText(message: string): DuckdbText {
  const read = readDuckdbJson(message);
  if (read !== undefined) return read;
  const prefixed = /^([A-Z][A-Za-z ]*) Error: /.exec(message);
  if (prefixed === null) return { exceptionType: undefined, text: message };
  const text = message.slice(prefixed[0].length);
  return readDuckdbJson(text) ?? { exceptionType: prefixed[1], text };
}

function readDuckdbJson(message: string): DuckdbText | undefined {
  if (!message.startsWith('{')) return undefined;
  const parsed = parseObject(message);
  const text = parsed?.['exception_message'];
  const exceptionType = parsed?.['exception_type'];
  if (typeof text !== 'string' || typeof exceptionType !== 'string') return undefined;
  return { exceptionType, text };
}

function parseObject(text: string): Record<string, unknown> | undefined {
  try {
    return JSON.parse(text) as Record<string, unknown>;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function kindOf(exceptionType: string | undefined, text: string): EngineErrorKind {
  if (IS_ABOUT_A_FILE.test(text)) return 'internal';
  if (IS_ABOUT_SPACE.test(text)) return 'out-of-disk';
  if (IS_ABOUT_CORRELATION.test(text)) return 'user';
  switch (exceptionType?.toLowerCase()) {
    case 'interrupt':
      return 'interrupted';
    case 'out of memory':
      return 'out-of-memory';
    case 'invalid input':
    case 'out of range':
    case 'conversion':
    case 'divide by zero':
    case 'mismatch type':
      return 'user';
    default:
      return 'internal';
  }
}

/** Removes the part of a message that shows the generated SQL, which the client does not know. */
function withoutLocation(text: string): string {
  const at = text.indexOf('\n\nLINE ');
  return at < 0 ? text : text.slice(0, at);
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
