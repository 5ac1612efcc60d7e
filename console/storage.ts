/**
 * Persists console state in the browser. Each window has its own values, which survive a reload, so
 * that two windows do not overwrite each other's queries. A new window starts with the most
 * recently stored values. Storage errors are ignored.
 */
const PREFIX = 'tessera.';

export function kept<T>(name: string): T | undefined {
  try {
    const text = sessionStorage.getItem(PREFIX + name) ?? localStorage.getItem(PREFIX + name);
    return text === null ? undefined : JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Stores a value, or removes it if undefined. New windows inherit it only if `isForAll` is true.
 */
export function keep(name: string, value: unknown, isForAll = true): void {
  try {
    for (const storage of isForAll ? [sessionStorage, localStorage] : [sessionStorage]) {
      if (value === undefined) storage.removeItem(PREFIX + name);
      else storage.setItem(PREFIX + name, JSON.stringify(value));
    }
  } catch {
    // Storage can fail in private windows or when the quota is exhausted.
  }
}
