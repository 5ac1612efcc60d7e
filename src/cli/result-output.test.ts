import { expect, onTestFinished, test } from 'vitest';
import { ResultOutput } from './result-output.ts';

test('a workbook is not written to a terminal, or after the prompt of a shell', () => {
  const { isTTY } = process.stdout;
  onTestFinished(() => {
    process.stdout.isTTY = isTTY;
  });
  process.stdout.isTTY = true;
  expect(() => new ResultOutput('xlsx')).toThrow('add > rows.xlsx');
  expect(() => new ResultOutput('csv').setFormat('xlsx')).toThrow('add > rows.xlsx');
  process.stdout.isTTY = false;
  expect(() => new ResultOutput('xlsx', { isInteractive: true })).toThrow('< report.sql');
});
