/**
 * Structured logging: JSON lines on stderr, with a constant `msg` and the variable parts in fields.
 * stdout is reserved for the output of commands.
 *
 * Records and query texts are never logged above `debug`.
 */
import { type Logger, pino } from 'pino';
import pretty from 'pino-pretty';

export type { Logger } from 'pino';

export interface LoggerOptions {
  readonly level: string;
  readonly format: 'json' | 'pretty';
  /** Name of the cell in every line, so that the logs of several cells can be read together. */
  readonly cell?: string | undefined;
}

export function createLogger(options: LoggerOptions): Logger {
  const stderr = 2;
  const destination =
    options.format === 'pretty'
      ? pretty({ destination: stderr, ignore: 'pid,hostname', sync: true })
      : pino.destination({ dest: stderr, sync: true });
  const base = { pid: process.pid, ...(options.cell !== undefined && { cell: options.cell }) };
  return pino({ level: options.level, base }, destination);
}

/** Returns the logger for audit events. They have the level `info`, and are written at higher ones too. */
export function auditLogger(logger: Logger): Logger {
  const hidesInfo = logger.level === 'warn' || logger.level === 'error';
  return hidesInfo ? logger.child({}, { level: 'info' }) : logger;
}
