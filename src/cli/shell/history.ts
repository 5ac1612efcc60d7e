/**
 * The statements of earlier sessions, in a file of the user's own: `$XDG_STATE_HOME/tessera/history`,
 * which is `~/.local/state/tessera/history` where nothing else is set. Each line is a JSON string,
 * because statements have line breaks.
 */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

const STATEMENTS_MAX = 1000;

function historyFile(): string {
  const state = process.env['XDG_STATE_HOME'] || join(homedir(), '.local', 'state');
  return join(state, 'tessera', 'history');
}

/** The newest statement first, each on one line, as the arrow keys bring them back. */
export function readHistory(): string[] {
  try {
    const lines = readFileSync(historyFile(), 'utf8').trimEnd().split('\n');
    const kept = lines.slice(-STATEMENTS_MAX);
    if (lines.length > 2 * STATEMENTS_MAX) writeFileSync(historyFile(), `${kept.join('\n')}\n`);
    return kept.map((line) => onOneLine(String(JSON.parse(line)))).toReversed();
  } catch {
    return []; // There is none yet, or somebody has changed it.
  }
}

/**
 * Removes `--` comments, which would swallow the rest of a joined line. Quoted strings are
 * preserved.
 */
export function onOneLine(sql: string): string {
  const piece = /('(?:[^']|'')*'|"(?:[^"]|"")*"|\/\*[\s\S]*?\*\/)|--[^\n]*|\s*\n\s*/g;
  return sql.replaceAll(piece, (found, kept?: string) => {
    return kept ?? (found.startsWith('--') ? '' : ' ');
  });
}

export function keepHistory(sql: string): void {
  try {
    mkdirSync(dirname(historyFile()), { recursive: true });
    // Statements can contain what only their author should see.
    appendFileSync(historyFile(), `${JSON.stringify(`${sql};`)}\n`, { mode: 0o600 });
  } catch {
    // A home that cannot be written to has no history.
  }
}
