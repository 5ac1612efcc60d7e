/**
 * Converts a row of DESCRIBE into a column, for checking statements outside the server. The
 * column's type is only a name, which is enough to detect unknown names.
 */
import type { ColumnKind, ColumnRef } from '../analyse/api.ts';

const KINDS: Readonly<Record<string, ColumnKind>> = {
  DIMENSION: 'dimension',
  MEASURE_NAME: 'measure_name',
  TIMESTAMP: 'time',
  MEASURE_VALUE: 'measure_value',
  MULTI: 'multi',
};

export interface DescribedColumn extends ColumnRef {
  readonly comment?: string;
}

export function describedColumn(row: readonly (string | null)[]): DescribedColumn {
  const [name, type, kind, comment] = row;
  return {
    ...(comment && { comment }),
    name: name ?? '',
    kind: KINDS[kind ?? ''] ?? 'multi',
    type: { kind: type } as ColumnRef['type'],
  };
}
