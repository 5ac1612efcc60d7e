/**
 * Collects the aggregate, grouping and window calls in the expressions of one SELECT.
 *
 * Each call is immediately replaced by a column: the enclosing expression refers to that column,
 * and the call is added to the list that becomes the aggregate or window stage. Equal calls share a
 * column.
 */
import type * as ast from '../../parse/ast.ts';
import { aggregateKey, structuralKey, windowKey } from '../structural-key.ts';
import type { AggregateCall, Column, ColumnId, Expression, WindowCall } from '../typed.ts';

/** A call of grouping(…) whose grouping columns are not known yet. */
export interface PendingGrouping {
  readonly column: Column;
  readonly operands: readonly Expression[];
  readonly node: ast.Grouping;
}

type Unplaced<Call> = Omit<Call, 'column'>;

export class CallCollector {
  readonly aggregates: AggregateCall[] = [];
  readonly groupings: PendingGrouping[] = [];
  readonly windows: WindowCall[] = [];
  readonly #columns = new Map<string, Column>();

  aggregate(call: Unplaced<AggregateCall>, newColumn: () => Column): Column {
    return this.#register(`aggregate ${aggregateKey(call)}`, newColumn, (column) => {
      this.aggregates.push({ ...call, column });
    });
  }

  grouping(call: Unplaced<PendingGrouping>, newColumn: () => Column): Column {
    return this.#register(
      `grouping ${call.operands.map(structuralKey).join(';')}`,
      newColumn,
      (column) => {
        this.groupings.push({ ...call, column });
      },
    );
  }

  window(call: Unplaced<WindowCall>, newColumn: () => Column): Column {
    return this.#register(`window ${windowKey(call)}`, newColumn, (column) => {
      this.windows.push({ ...call, column });
    });
  }

  /** The columns that exist only after rows are grouped. */
  groupedColumns(): ReadonlySet<ColumnId> {
    return new Set([...this.aggregates, ...this.groupings].map((call) => call.column.id));
  }

  windowColumns(): ReadonlySet<ColumnId> {
    return new Set(this.windows.map((call) => call.column.id));
  }

  #register(key: string, newColumn: () => Column, add: (column: Column) => void): Column {
    const before = this.#columns.get(key);
    if (before) return before;
    const column = newColumn();
    this.#columns.set(key, column);
    add(column);
    return column;
  }
}
