/** Polls a table's size and ingest rate. */
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { quotedName } from '../../src/query/edit/api.ts';
import { useRows } from '../server/use-rows.ts';
import { grown, type TableGrowth } from './growth.ts';

const EVERY_MS = 10_000;

/** Returns undefined until the first result arrives, or if the user lacks permission. */
export function useGrowth(database: string, table: string): TableGrowth | undefined {
  const growth = useSignal<TableGrowth | undefined>(undefined);
  const name = `${quotedName(database)}.${quotedName(table)}`;
  const tiles = useRows(`SHOW TILES FROM ${name}`, EVERY_MS);
  useEffect(() => {
    if (Array.isArray(tiles)) growth.value = grown(tiles, Date.now(), growth.value);
  }, [tiles]);
  return growth.value;
}
