import { expect, test } from 'vitest';
import { ColumnProfile } from './column-profile.ts';

function profile(texts: number, times: number): ColumnProfile {
  const found = new ColumnProfile();
  for (let at = 0; at < texts * times; at++) found.add(`host-${at % texts}`, at);
  return found;
}

test.each([100, 60_000])(
  '%i recurring hosts count as repeating values, and request ids do not',
  (count) => {
    expect(profile(count, 3)).toMatchObject({ repeats: true, differs: false });
    expect(profile(count, 1)).toMatchObject({ repeats: false, differs: true });
  },
);
