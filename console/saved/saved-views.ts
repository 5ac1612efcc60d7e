/** Saved queries and dashboards, which the server stores for all users of the account. */
import { signal } from '@preact/signals';
import { call } from '../server/request.ts';

export type SavedKind = 'QUERY' | 'DASHBOARD';

export interface SavedView {
  readonly Kind: SavedKind;
  readonly Name: string;
  /** JSON written by the console, possibly by a newer version. */
  readonly Content: string;
  /** Unix time in seconds. */
  readonly ChangedTime: number;
}

/** Undefined until the views have been fetched. */
export const savedViews = signal<readonly SavedView[] | undefined>(undefined);

export async function readSavedViews(): Promise<void> {
  const { Views } = await call<{ Views: readonly SavedView[] }>('ListSavedViews', {});
  savedViews.value = Views;
}

export function viewsOf(kind: SavedKind): readonly SavedView[] {
  return (savedViews.value ?? [])
    .filter(({ Kind }) => Kind === kind)
    .toSorted((a, b) => a.Name.localeCompare(b.Name));
}

/** Returns the content of a view, or undefined if the view is missing or cannot be parsed. */
export function contentOf<T>(kind: SavedKind, name: string): Partial<T> | undefined {
  const found = savedViews.value?.find(({ Kind, Name }) => Kind === kind && Name === name);
  try {
    return found && JSON.parse(found.Content);
  } catch {
    return undefined;
  }
}

/** Saves a view, replacing any with the same name. */
export async function saveView(Kind: SavedKind, Name: string, content: object): Promise<void> {
  await call('UpdateSavedView', { Kind, Name, Content: JSON.stringify(content) });
  await readSavedViews();
}

export async function deleteView(Kind: SavedKind, Name: string): Promise<void> {
  await call('DeleteSavedView', { Kind, Name });
  await readSavedViews();
}
