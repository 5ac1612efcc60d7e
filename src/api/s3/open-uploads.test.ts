import { expect, test } from 'vitest';
import { BUCKET_UPLOADS_MAX } from '../../base/limits/buckets.ts';
import type { DirectoryBuckets } from '../../substrate/buckets/api.ts';
import { Uploads } from './open-uploads.ts';

test('an account that begins very many uploads ends its own first one, and none of others', async () => {
  const uploads = new Uploads();
  const accountOf = () => ({ staging: {} }) as DirectoryBuckets;
  const [one, other] = [accountOf(), accountOf()];
  const begin = async (buckets: DirectoryBuckets) => {
    const about = { buckets, bucket: 'files', key: 'a' };
    const uploadId = await uploads.begin({ ...about, headers: {}, checksum: undefined });
    return { ...about, query: new URLSearchParams({ uploadId }) };
  };
  const [ofOther, first, second] = [await begin(other), await begin(one), await begin(one)];
  for (let begun = 2; begun <= BUCKET_UPLOADS_MAX; begun++) await begin(one);
  expect([ofOther, first, second].map((call) => uploads.isOpen(call))).toEqual([true, false, true]);
});
