import { expect, test } from 'vitest';
import { membersOn, newCatalog } from '../../../test/support/components/new-catalog.ts';
import { type Feature, formatOfRelease, RECORDS_FORMAT } from './compatibility.ts';

const FEATURES: readonly Feature[] = ['views', 'upserts', 'batches', 'staged-changes'];

test.each([
  ['0.4.0', 1],
  ['0.5.0', 2],
  ['0.6.0', 3],
] as const)('a member of %s holds back the features of later releases', async (release, count) => {
  const { catalog, joinMembers } = await newCatalog();
  await catalog.markFormat(formatOfRelease(release));
  const older = membersOn(release, 'b', 'c');
  const present = [{ name: 'self', recordsFormat: RECORDS_FORMAT }, ...older.present];
  joinMembers({ ...older, present });
  const { allows, require } = catalog.compatibility;
  expect(FEATURES.filter(allows)).toEqual(FEATURES.slice(0, count));
  for (const feature of FEATURES.slice(0, count)) require(feature);
  for (const feature of FEATURES.slice(count))
    expect(() => require(feature)).toThrow(/Older: b, c\.$/);
});

test('nothing of a format is allowed before the metadata is marked with it', async () => {
  const { catalog, joinMembers } = await newCatalog();
  joinMembers(membersOn(RECORDS_FORMAT, 'self'));
  expect(FEATURES.filter(catalog.compatibility.allows)).toEqual(['views', 'upserts']);
  expect(() => catalog.compatibility.require('batches')).toThrow(/Older: self\.$/);
  await catalog.markFormat(RECORDS_FORMAT);
  expect(FEATURES.filter(catalog.compatibility.allows)).toEqual(FEATURES);
});

test('manifests wait until all members have been heard', async () => {
  const { catalog, joinMembers } = await newCatalog();
  for (const hasHeardAll of [false, true]) {
    joinMembers({ ...membersOn(RECORDS_FORMAT, 'self'), hasHeardAll });
    expect(catalog.compatibility.allows('manifests')).toBe(hasHeardAll);
  }
});

test('a definition that 0.4.0 would misread is refused while it runs', async () => {
  const { catalog, joinMembers } = await newCatalog();
  joinMembers(membersOn('0.4.0', 'b'));
  const request = { name: 'iot', region: 'us-east-1' };
  const retention = { memoryHours: 1, magneticDays: 1 };
  await expect(catalog.own.createDatabase({ ...request, retention })).rejects.toThrow('Older: b.');
  await expect(catalog.own.createDatabase(request)).resolves.toMatchObject({ name: 'iot' });
});
