/**
 * Reads the hints of a statement. A hint is a block comment that begins with a plus sign, so other
 * databases ignore it. It may stand wherever a comment may, and applies to the whole statement.
 *
 *     NO_FAST_PATHS                        reference mode: disables all fast paths
 *     NO_FAST_PATHS(summaries, pruning)    disables the listed ones
 *
 * Hints with other names are ordinary comments, because tools add hints for other databases.
 */
import { validation } from '../../base/errors.ts';
import { FAST_PATHS, type FastPath, FORMER_FAST_PATHS } from '../../base/fast-paths.ts';

/**
 * Matches strings, quoted names and comments. An unterminated one extends to the end of the
 * statement.
 */
const QUOTED_OR_COMMENT = /'[^']*'?|"[^"]*"?|--[^\n]*|\/\*(\+?)([\s\S]*?)(?:\*\/|$)/g;
/** A misspelt hint is an error, because its author would trust a result that was not checked. */
const RESEMBLES_HINT = /no.?fast.?path/i;
const HINT = /^no_fast_paths\s*(?:\(([^()]*)\))?$/i;

/** Returns the fast paths that the statement's hints disable. Throws ValidationException. */
export function disabledFastPaths(sql: string): readonly FastPath[] {
  if (!sql.includes('/*+')) return [];
  const disabled = new Set<FastPath>();
  for (const [, plus, text = ''] of sql.matchAll(QUOTED_OR_COMMENT)) {
    if (!plus || !RESEMBLES_HINT.test(text)) continue;
    for (const path of fastPathsIn(text.trim())) disabled.add(path);
  }
  return FAST_PATHS.filter((path) => disabled.has(path));
}

function fastPathsIn(hint: string): readonly FastPath[] {
  const match = HINT.exec(hint);
  if (match === null) {
    throw validation('Invalid hint. Write /*+ NO_FAST_PATHS */ or /*+ NO_FAST_PATHS(name, …) */.');
  }
  const [, list] = match;
  if (list === undefined) return FAST_PATHS;
  return list.split(',').flatMap((item) => {
    const name = item.trim().toLowerCase();
    const path = FAST_PATHS.find((each) => each === name) ?? FORMER_FAST_PATHS.get(name);
    if (path !== undefined) return path;
    throw validation(`Unknown fast path '${name}'. The fast paths are: ${FAST_PATHS.join(', ')}.`);
  });
}
