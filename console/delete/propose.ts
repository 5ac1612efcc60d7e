/** Suggests a DELETE statement for the user's selection in a result. */
import type { Run } from '../query/run.ts';
import { columnsOf, whenKnown } from '../server/schema.ts';
import { type Deletion, deletionOf, type Refusal, type Selection } from './deletion.ts';
import { tableQuery } from './row-source.ts';

export type Proposal = Deletion | Refusal;

export async function proposalFor(
  { expanded, rows, state }: Run,
  selected: Pick<Selection, 'marked' | 'lines' | 'range'>,
): Promise<Proposal> {
  const query = tableQuery(expanded.sql);
  if (query === undefined) {
    return {
      reason:
        'The query does not read one table directly. With a join, a union, a subquery or a ' +
        'sample, the result does not show which stored rows are meant.',
    };
  }
  const [table = '', database = ''] = query.parts.toReversed();
  const stored = await whenKnown(() => columnsOf(database, table));
  if (stored === undefined) return { reason: `The columns of ${table} could not be read.` };
  return deletionOf(query, stored, { rows, isTruncated: state.value !== 'done', ...selected });
}
