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
  'To delete fewer rows, select them in the table with Space or Ctrl+click, or Shift+drag over ' +
  'the chart.';

export async function proposalFor(
  { expanded: { sql }, rows }: Run,
  marked: ReadonlySet<number>,
  stretch: readonly [fromMs: number, toMs: number] | undefined,
): Promise<Proposal> {
  const table = readTable(stretch === undefined ? sql : (withTimeBetween(sql, ...stretch) ?? sql));
  if (table === undefined) {
    const hint = 'The query does not read a single table. Specify the rows to delete.';
    return { statement: 'DELETE FROM database.table\nWHERE ', hint };
  }
  const statement = deletionOfAll(table);
  if (stretch !== undefined) {
    return {
      statement,
      hint: 'This deletes the rows that the query matches in the selected time range.',
    };
  }
  if (marked.size === 0) {
    return { statement, hint: `This deletes all rows that the query matches. ${HOW_TO_MARK}` };
  }
  if (marked.size > MARKED_MAX) {
    const most = countText(MARKED_MAX);
    return {
      statement,
      hint: `At most ${most} rows can be selected. This deletes all rows that the query matches.`,
    };
  }
  const [name = '', database = ''] = table.parts.toReversed();
  const columns = (await whenKnown(() => columnsOf(database, name))) ?? [];
  const keys = columns
    .filter(({ kind }) => kind === 'dimension' || kind === 'measure_name')
    .map((column) => column.name);
  const ofMarked = deletionOfMarked(table, rows, { marked, keys });
  return ofMarked === undefined
    ? {
        statement,
        hint: 'The result has no time column to identify rows by. This deletes all rows that the query matches.',
      }
    : { statement: ofMarked, hint: `This deletes the ${rowsText(marked.size)} that you selected.` };
}
