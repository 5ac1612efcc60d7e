import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { WaitingLine } from './waiting-line.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function writtenDuring(ms: number, isTTY: boolean): readonly string[] {
  const written: string[] = [];
  const line = new WaitingLine({ isTTY, write: (text) => written.push(text) });
  vi.advanceTimersByTime(ms);
  line.end();
  line.end();
  vi.advanceTimersByTime(5000);
  return written;
}

test('a terminal shows progress for a long statement, and clears it at the first rows', () => {
  expect(writtenDuring(1900, true)).toEqual([]);
  expect(writtenDuring(3100, true)).toEqual([
    '\r\u001b[Krunning for 2 s; Ctrl+C stops it',
    '\r\u001b[Krunning for 3 s; Ctrl+C stops it',
    '\r\u001b[K',
  ]);
  expect(writtenDuring(3100, false)).toEqual([]);
});
