/** A damaged backup file is either read or reported as damaged, even if its checksum is valid. */
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { damagedCopies, errorOf } from '../../../test/support/inputs/damaged-files.ts';
import type { LogIndex } from '../../base/brand.ts';
import type { StoredObjects } from '../../substrate/objects/api.ts';
import { BackupDamaged } from '../errors.ts';
import { SegmentFiles } from './bundles.ts';
import { decodeCheckpoint, encodeCheckpoint } from './checkpoint.ts';
import { pack, unpack } from './envelope.ts';
import { bundleKey } from './layout.ts';
import { decodeManifest, encodeManifest, unlock } from './manifest.ts';
import { decodeSegment, encodeSegment } from './segment.ts';

const SEGMENT = await encodeSegment({
  after: { file: 'index', offset: 40 },
  logs: new Map([['shard-0', [{ index: 7 as LogIndex, payload: Buffer.from('entry') }]]]),
  advances: [{ log: 'shard-0', atMs: 1000, durable: 8, first: 0, isPartial: false }],
});
const CHECKPOINT = await encodeCheckpoint({
  chain: 'chain',
  atMs: 1000,
  segment: 2,
  firstNeeded: 1,
  snapshot: { position: 3, name: 'snapshot', bytes: Buffer.from('{}') },
  ranges: { 'shard-0': { durable: 8, first: 0 } },
  added: ['tiles/a'],
  addedLater: [],
  previous: 0,
  credentials: undefined,
  retentionMs: 1000,
});
const ENCRYPTION = { kdf: 'scrypt', cost: 4, salt: 'AAAA', keyring: 'AAAA' } as const;

async function expectReadOrDamaged(read: () => unknown): Promise<void> {
  const error = await errorOf(read);
  if (error !== undefined) expect(error, error.stack).toBeInstanceOf(BackupDamaged);
}

/** Wraps the bytes in an envelope with a valid checksum. */
function enveloped(tessera: string, stored: Uint8Array, codec = 'none', length = stored.length) {
  const line = JSON.stringify({ tessera, v: 1, codec, length, crc32: crc32(stored) });
  return Buffer.concat([Buffer.from(`${line}\n`), stored]);
}

test.each([
  ['segment', 'backup-part', SEGMENT, decodeSegment],
  ['checkpoint', 'backup-point', CHECKPOINT, decodeCheckpoint],
] as const)('damaged copies of a %s', async (kind, storedKind, sample, decode) => {
  await decode('file', sample);
  for (const bytes of damagedCopies(sample)) await expectReadOrDamaged(() => decode('file', bytes));
  const { header, bytes } = await unpack(kind, 'file', sample, () => true);
  const contents = Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), bytes]);
  for (const damaged of damagedCopies(contents)) {
    await expectReadOrDamaged(() => decode('file', enveloped(storedKind, damaged)));
  }
});

test('damaged copies of a bundle', async () => {
  const lengths = Buffer.from(Uint32Array.of(SEGMENT.length, SEGMENT.length).buffer);
  for (const bytes of damagedCopies(Buffer.concat([lengths, SEGMENT, SEGMENT]))) {
    const objects = {
      get: async () => bytes,
      async *list() {
        yield bundleKey({ chain: 'chain', first: 0, last: 1 });
      },
    };
    const files = new SegmentFiles(objects as unknown as StoredObjects, 'chain');
    await expectReadOrDamaged(async () => decodeSegment('file', (await files.get(1))!));
  }
});

test('damaged copies of a manifest', async () => {
  const sample = encodeManifest({ id: 'id', keyId: 'key', encryption: ENCRYPTION });
  expect(decodeManifest(sample)).toMatchObject({ id: 'id' });
  for (const bytes of damagedCopies(sample)) await expectReadOrDamaged(() => decodeManifest(bytes));
  expect(
    decodeManifest(encodeManifest({ id: 'id', keyId: 'key', encryption: {} as never })),
  ).toBeUndefined();
});

test.each([0, 1000, 2 ** 20])('a manifest with the scrypt cost %d is damaged', async (cost) => {
  const manifest = { id: 'id', keyId: 'key', encryption: { ...ENCRYPTION, cost } };
  await expect(unlock(manifest, 'passphrase')).rejects.toThrow(/invalid cost/);
});

test.each([
  [2 ** 30, /do not match its first line/],
  [2 ** 40, /larger than 1 GB/],
])(
  'a small file that claims %d bytes is rejected without allocating them',
  async (length, message) => {
    const stored = SEGMENT.subarray(SEGMENT.indexOf(10) + 1);
    const error = await errorOf(() =>
      decodeSegment('file', enveloped('backup-part', stored, 'zstd', length)),
    );
    expect(error?.message).toMatch(message);
  },
);

test('a segment whose entries are longer than its bytes is damaged', async () => {
  const header = {
    after: { file: '', offset: 0 },
    logs: { a: { first: 0, lengths: [9] } },
    advances: [],
  };
  const packed = await pack('segment', header, [Buffer.from('entry')]);
  await expect(decodeSegment('file', packed)).rejects.toThrow(/stated lengths/);
});
