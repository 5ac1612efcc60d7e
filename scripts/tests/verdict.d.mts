export function verdictOf(
  files: readonly object[],
  mayLack?: readonly string[],
): { readonly isOk: boolean; readonly lines: readonly string[] };
