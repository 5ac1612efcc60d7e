/**
 * Lazy-loads the modules that the initial page does not need.
 *
 * Chunk names change with each server version. A page opened before an upgrade can therefore no
 * longer load its chunks, and prompts the user to reload.
 */
import { signal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';
import { isReachable } from './server/request.ts';

/** Whether the server is reachable but no longer serves this page's chunks. */
export const isOutdated = signal(false);

/** Loads a chunk. On failure, returns undefined and makes the page show the reason. */
export async function loadPart<T>(load: () => Promise<T>): Promise<T | undefined> {
  try {
    return await load();
  } catch {
    const response = await fetch(location.pathname).catch(() => undefined);
    isReachable.value = response !== undefined;
    isOutdated.value = response !== undefined;
    return undefined;
  }
}

export function later<Props extends object>(
  load: () => Promise<ComponentType<Props>>,
): ComponentType<Props> {
  const loaded = signal<ComponentType<Props> | undefined>(undefined);
  return (props: Props) => {
    useEffect(() => {
      if (loaded.value !== undefined || !isReachable.value) return;
      void loadPart(load).then((component) => {
        loaded.value = component;
      });
    }, [isReachable.value]);
    const Loaded = loaded.value;
    return Loaded ? <Loaded {...props} /> : null;
  };
}
