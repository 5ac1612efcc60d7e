/** CSV and TSV have exact values, so commands warn of cells that a spreadsheet would evaluate. */
export function warnOfFormulas(cells: number): void {
  if (cells === 0) return;
  const counted = cells === 1 ? '1 cell' : `${cells.toLocaleString('en-US')} cells`;
  process.stderr.write(
    `warning: a spreadsheet would evaluate ${counted} of this output as a formula; ` +
      'for spreadsheets, use tessera query --format xlsx\n',
  );
}
