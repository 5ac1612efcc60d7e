/** Suggests a DELETE statement for the user's selection in a result. */
import type { Run } from '../query/run.ts';
import { withTimeBetween } from '../query/zoom.ts';
import { columnsOf, whenKnown } from '../server/schema.ts';
import { countText, rowsText } from '../texts.ts';
import { deletionOfAll, deletionOfMarked, MARKED_MAX, readTable } from './deletion.ts';

export interface Proposal {
  readonly statement: string;
  /** A description of the rows that the statement matches. */
  readonly hint: string;
}

const HOW_TO_MARK =
  'To take fewer rows, mark them in the table by the space bar or by Ctrl and a click, or drag over ' +
  'the chart with the Shift key.';

export async function proposalFor(
  { expanded: { sql }, rows }: Run,
  marked: ReadonlySet<number>,
  stretch: readonly [fromMs: number, toMs: number] | undefined,
): Promise<Proposal> {
  const table = readTable(stretch === undefined ? sql : (withTimeBetween(sql, ...stretch) ?? sql));
  if (table === undefined) {
    const hint = 'The query reads more than the rows of one table. Write which ones are to go.';
    return { statement: 'DELETE FROM database.table\nWHERE ', hint };
  }
  const statement = deletionOfAll(table);
  if (stretch !== undefined) {
    return { statement, hint: 'These are the rows of the marked time that the query is about.' };
  }
  if (marked.size === 0) {
    return { statement, hint: `These are all rows that the query is about. ${HOW_TO_MARK}` };
  }
  if (marked.size > MARKED_MAX) {
    const most = countText(MARKED_MAX);
    return { statement, hint: `At most ${most} rows can be marked. These are all of the query.` };
  }
  const [name = '', database = ''] = table.parts.toReversed();
  const columns = (await whenKnown(() => columnsOf(database, name))) ?? [];
  const keys = columns
    .filter(({ kind }) => kind === 'dimension' || kind === 'measure_name')
    .map((column) => column.name);
  const ofMarked = deletionOfMarked(table, rows, { marked, keys });
  return ofMarked === undefined
    ? { statement, hint: 'The result has no column time, which tells rows apart. These are all.' }
    : { statement: ofMarked, hint: `This is for the ${rowsText(marked.size)} that are marked.` };
}
