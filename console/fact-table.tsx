/**
 * A responsive table with one row per item. In narrow windows, each item becomes a block with the
 * column names beside the values, which avoids horizontal scrolling.
 */
import type { ComponentChildren } from 'preact';

export interface FactColumn<Row> {
  /** The column heading. Empty for a column of buttons. */
  readonly head: string;
  readonly cell: (row: Row) => ComponentChildren;
  /**
   * `name` marks the column that identifies the row, which comes first in narrow windows. `text`
   * marks sentences of any length, which wrap within the width that the other columns leave.
   */
  readonly kind?: 'name' | 'number' | 'text' | 'actions';
}

export interface FactTableProps<Row> {
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  readonly columns: readonly FactColumn<Row>[];
}

export function FactTable<Row>({ rows, keyOf, columns }: FactTableProps<Row>) {
  return (
    <table class="facts wide">
      <thead>
        <tr>
          {columns.map(({ head, kind }) => (
            <th key={head} class={kind}>
              {head}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={keyOf(row)}>
            {columns.map(({ head, cell, kind }) =>
              kind === 'name' ? (
                <th key={head} scope="row">
                  {cell(row)}
                </th>
              ) : (
                <td key={head} class={kind} data-head={head}>
                  {cell(row)}
                </td>
              ),
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
