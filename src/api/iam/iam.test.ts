import { expect, test } from 'vitest';
import { iamApi } from './iam.ts';

test('each operation says which parameters it knows', () => {
  const { operations, parameters } = iamApi({ users: undefined, policies: undefined });
  expect(Object.keys(parameters).toSorted()).toEqual(Object.keys(operations).toSorted());
});
