/** Parses EXPLAIN output to find which tiles of a table a statement reads. */
export type ReadTiles = (id: string) => boolean;

/** `table` is the quoted table name. Returns undefined if the statement does not read the table. */
export function readTiles(lines: readonly string[], table: string): ReadTiles | undefined {
  const scans = lines.flatMap((line) => {
    const [, scan, name] = /^\s*Scan (\d+) ("[^"]*"\."[^"]*") /.exec(line) ?? [];
    return name === table ? [scan] : [];
  });
  if (scans.length === 0) return undefined;
  const listed = lines.flatMap((line) => {
    const match = /^(?:Scan|Tile kernel) (\d+): (\d+) of (\d+) tiles(?: \(([^)]*)\))?/.exec(line);
    return match !== null && scans.includes(match[1]) ? [match] : [];
  });
  const ranges = listed.flatMap(([, , read, all, ids]) => {
    if (read === all) return [[0, Number.POSITIVE_INFINITY]];
    return (ids ?? '').split(', ').map((range) => range.split('-').map(Number));
  });
  return (id) => ranges.some(([from = -1, to = from]) => from <= Number(id) && Number(id) <= to);
}
