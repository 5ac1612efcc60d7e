import { expect, test } from 'vitest';
import { CellSecrets } from './cell-secrets.ts';

const file = (keys: string, cellSecrets?: readonly string[]) => ({
  keys: [...keys].map((id) => ({ accessKeyId: id, secretAccessKey: `secret ${id}` })),
  cellSecrets,
  file: undefined,
});
const agree = (one: CellSecrets, other: CellSecrets) => [
  one.accepts(other.headers),
  other.accepts(one.headers),
];
const [BOTH_WAYS, NEITHER] = [
  [true, true],
  [false, false],
];

test('one common secret is enough, whatever the keys', () => {
  const [before, during, after] = [['old'], ['new', 'old'], ['new']].map(
    (secrets, at) => new CellSecrets(file('abc'.slice(at), secrets)),
  );
  expect(agree(before!, during!)).toEqual(BOTH_WAYS);
  expect(agree(during!, after!)).toEqual(BOTH_WAYS);
  expect(agree(before!, after!)).toEqual(NEITHER);
  expect(agree(before!, new CellSecrets(file('abc')))).toEqual(NEITHER);
  expect(before!.accepts({})).toBe(false);
});

test('a secret that has left the file is refused without a restart', () => {
  const running = new CellSecrets(file('a', ['old']));
  running.replace(file('a', ['new']));
  expect(agree(running, new CellSecrets(file('a', ['old'])))).toEqual(NEITHER);
});

test.each([file('ab'), file('a', ['first'])])(
  'a process that started without secrets agrees with those before and after a change',
  (changed) => {
    const running = new CellSecrets(file('a'));
    running.replace(changed);
    expect(agree(running, new CellSecrets(file('a')))).toEqual(BOTH_WAYS);
    expect(agree(running, new CellSecrets(changed))).toEqual(BOTH_WAYS);
  },
);
