/** Tests how the process table of Linux is interpreted. */
import { expect, test } from 'vitest';
import { parseStat } from './process-table.ts';

function verdict(state: string, options: { flags?: number; threads?: number; killed?: boolean }) {
  const { flags = 0x400000, threads = 1, killed = false } = options;
  const between = '0 '.repeat(10);
  const stat = `7 (a) b) ${state} 1 7 7 0 -1 ${flags} ${between}${threads} 0 4711 0 0`;
  const entry = parseStat(stat, () => killed);
  expect(entry.startedAt).toBe('4711');
  return entry.verdict;
}

test('a process is alive until it is on its way out, and dead when nothing of it runs', () => {
  expect(verdict('S', { threads: 11 })).toBe('alive');
  expect(verdict('T', {})).toBe('alive');
  expect(verdict('D', { killed: true })).toBe('ending');
  expect(verdict('R', { flags: 0x400004 })).toBe('ending');
  expect(verdict('Z', { threads: 3 })).toBe('ending');
  expect(verdict('Z', { threads: 1 })).toBe('dead');
});
