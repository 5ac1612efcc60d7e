/** The fast paths of queries. */
import { code, page, sentence, table } from './markdown.mjs';

export function fastPathsPage(descriptions) {
  return page({
    title: 'Fast paths',
    source: 'src/base/fast-paths.ts',
    blocks: [
      'These names appear in `EXPLAIN` and in the metric `tessera_query_fast_paths_total`. ' +
        'The hint `/*+ NO_FAST_PATHS(name, …) */` disables them for one statement; ' +
        'see [Verifying a query result](../guides/verify-results.md).',
      table(
        ['fast path', 'what it does'],
        descriptions.map(([name, description]) => [code(name), sentence(description)]),
      ),
    ],
  });
}
