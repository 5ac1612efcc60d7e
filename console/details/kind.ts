/** Fetches the kind of a table, and puts it into words. */
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { type KindDescription, TableKind } from '../../src/catalog/kinds/table-kind.ts';
import { ageText } from '../schema/growth.ts';
import { call } from '../server/request.ts';
import type { TableName } from './address.ts';

/** Returns undefined while loading. For a user who may not describe the table, it counts as plain. */
export function useKind({ database, table }: TableName): TableKind | undefined {
  const kind = useSignal<TableKind | undefined>(undefined);
  useEffect(() => {
    void call<KindDescription>('DescribeTable', { DatabaseName: database, TableName: table })
      .then(TableKind.fromDescription, () => TableKind.plain)
      .then((found) => {
        kind.value = found;
      });
  }, [database, table]);
  return kind.value;
}

export function kindName({ hasTime, keepsEqualRows }: TableKind): string {
  if (!hasTime) return 'lookup table';
  return keepsEqualRows ? 'append-only table' : 'table';
}

/** Tells how a table differs from a plain one. The text is empty if it does not. */
export function kindText(kind: TableKind): string {
  const { hasTime, keepsEqualRows, hasPrimaryKey, renamedTime, aheadMsMax } = kind;
  const takesFuture = hasTime && aheadMsMax > TableKind.plain.aheadMsMax;
  return [
    !hasTime && 'This is a lookup table: its rows have no time, and never expire.',
    hasTime && keepsEqualRows && 'This table is append-only: it keeps rows with equal keys.',
    hasPrimaryKey && 'The table has a primary key.',
    renamedTime && `The time column is ${renamedTime}.`,
    takesFuture && `Rows may lie up to ${ageText(aheadMsMax)} in the future.`,
  ]
    .filter(Boolean)
    .join(' ');
}
