/** Maximum number of cached patterns. Patterns come from queries, and each takes up to a few KB. */
const CACHED_PATTERNS_MAX = 256;

/** Caches compiled patterns. A query usually has one pattern for all rows. */
export function withPatternCache<T>(compile: (pattern: string) => T): (pattern: string) => T {
  const cache = new Map<string, T>();
  return (pattern) => {
    const cached = cache.get(pattern);
    if (cached !== undefined) return cached;
    const compiled = compile(pattern);
    if (cache.size >= CACHED_PATTERNS_MAX) cache.clear();
    cache.set(pattern, compiled);
    return compiled;
  };
}
