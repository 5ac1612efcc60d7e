/** Bodies in chunks, with the signatures of the examples in the documentation of Amazon S3. */
import { createHmac, createSecretKey } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { Signing } from '../../http/sigv4/sigv4.ts';
import { withoutChunks } from './chunked-body.ts';

const SECRET = 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY';
const SIGNATURES = [
  'ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648',
  '0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497',
  'b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9',
] as const;
const TRAILED = [
  'b474d8862b1487a5145d686f57f013e54db672cee1c953b3010fb58501ef5aa2',
  '1c1344b170168f8e65b41376b44b20fe354e373826ccbbe2c1d40a8cae51e5c7',
  '2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992',
] as const;
const TRAILER = [
  'x-amz-checksum-crc32c:sOO8/Q==',
  'x-amz-trailer-signature:d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435',
];

function signing(signature: string): Signing {
  const key = ['20130524', 'us-east-1', 's3', 'aws4_request'].reduce<string | Buffer>(
    (derived, part) => createHmac('sha256', derived).update(part).digest(),
    `AWS4${SECRET}`,
  );
  return {
    principal: { accessKeyId: 'AKIAIOSFODNN7EXAMPLE', region: 'us-east-1' },
    key: createSecretKey(Buffer.from(key)),
    stamp: '20130524T000000Z',
    scope: '20130524/us-east-1/s3/aws4_request',
    signature,
  };
}

const SEED = '4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9';
const TRAILED_SEED = '106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e';

/** 65 KiB of `a` in two chunks and the last one, as in the examples. */
function body(signatures: readonly string[], end: readonly string[] = []): string {
  const [first, second, last] = signatures.map((each) => `;chunk-signature=${each}`);
  const trailers = end.map((line) => `${line}\r\n`).join('');
  return (
    `10000${first ?? ''}\r\n${'a'.repeat(65_536)}\r\n400${second ?? ''}\r\n${'a'.repeat(1024)}\r\n` +
    `0${last ?? ''}\r\n${trailers}\r\n`
  );
}

/** Sends the text in pieces that end anywhere. */
async function read(text: string, signed?: Signing, pieceBytes = 1000) {
  const trailers: Record<string, string> = {};
  async function* pieces() {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
  }
  const content: Uint8Array[] = [];
  const options = {
    signing: signed,
    onTrailer: (name: string, value: string) => {
      trailers[name] = value;
    },
  };
  for await (const piece of withoutChunks(pieces(), options)) content.push(piece);
  return { content: Buffer.concat(content).toString(), trailers };
}

describe('a body in chunks', () => {
  it.each([1, 7, 1000, 100_000])('is put together from pieces of %i bytes', async (pieceBytes) => {
    const { content } = await read(body([]), undefined, pieceBytes);
    expect(content).toBe('a'.repeat(65_536 + 1024));
  });

  it('is accepted with the signatures of each chunk and of the trailers', async () => {
    expect((await read(body(SIGNATURES), signing(SEED))).content).toHaveLength(66_560);
    const { trailers } = await read(body(TRAILED, TRAILER), signing(TRAILED_SEED));
    expect(trailers).toEqual({ 'x-amz-checksum-crc32c': 'sOO8/Q==' });
    // MinIO's client ends the trailers with an empty line of their own.
    const [checksum = '', signature = ''] = TRAILER;
    const apart = body(TRAILED, [`${checksum}\n`, signature]);
    expect((await read(apart, signing(TRAILED_SEED))).trailers).toEqual(trailers);
  });

  it('is refused when a chunk or a trailer was changed, or is not signed', async () => {
    const refused = { code: 'SignatureDoesNotMatch' };
    const changed = body(SIGNATURES).replace('aaaa\r\n0;', 'aaab\r\n0;');
    await expect(read(changed, signing(SEED))).rejects.toMatchObject(refused);
    await expect(read(body([]), signing(SEED))).rejects.toMatchObject(refused);
    const [checksum = '', signature = ''] = TRAILER;
    const other = [checksum.replace('sOO8', 'sOO9'), signature];
    for (const trailers of [other, [checksum]]) {
      const text = body(TRAILED, trailers);
      await expect(read(text, signing(TRAILED_SEED))).rejects.toMatchObject(refused);
    }
  });

  it.each([
    '',
    'xyz\r\n',
    '5\r\nab',
    '2\r\nabc\r\n0\r\n\r\n',
    `${'0'.repeat(5000)}`,
    '2\r\nab\r\n',
  ])('is refused when it is not complete: %j', async (text) => {
    await expect(read(text)).rejects.toMatchObject({ code: 'IncompleteBody' });
  });
});
