/** A hook that runs a statement for a component. */
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { queryTexts, type Texts } from './query.ts';

/**
 * Returns the statement's rows or its error; undefined while loading or if there is no statement.
 * With `everyMs`, the statement is polled at that interval. It reruns immediately when `version`
 * changes, and is cancelled when `sql` changes or the component unmounts.
 */
export function useRows(
  sql: string | undefined,
  everyMs?: number,
  version = 0,
): Texts | Error | undefined {
  const found = useSignal<{ readonly sql: string; readonly rows: Texts | Error } | undefined>(
    undefined,
  );
  useEffect(() => {
    if (sql === undefined) return;
    const stopping = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const read = async () => {
      const rows = await queryTexts(sql, stopping.signal).catch((error: Error) => error);
      if (stopping.signal.aborted) return;
      // Keep the previous rows if a refresh fails.
      if (!(rows instanceof Error) || found.peek()?.sql !== sql) found.value = { sql, rows };
      if (everyMs !== undefined) timer = setTimeout(read, everyMs);
    };
    void read();
    return () => {
      stopping.abort();
      clearTimeout(timer);
    };
  }, [sql, version]);
  return found.value?.sql === sql ? found.value?.rows : undefined;
}
