/**
 * The checksum of a multipart upload. It is computed from the parts' checksums, without rereading
 * any data:
 *
 *     FULL_OBJECT    the checksum of the whole file; only CRCs can be combined this way
 *     COMPOSITE      the checksum of the parts' checksums, plus their count: `sOO8/Q==-3`
 *
 * A CRC is a polynomial remainder. Appending bytes multiplies it by a power of x, so
 *
 *     crc(a and b) = crc(a) · x^(8 · length of b)  +  crc(b)
 *
 * All three CRCs are reflected: the highest bit is the coefficient of x^0. Addition is XOR.
 */
import {
  CHECKSUM_PREFIX,
  checksumHeader,
  isChecksumHeader,
  isComposite,
  newChecksum,
  unknownChecksum,
} from './checksums.ts';
import { S3Error } from './s3-error.ts';

type Headers = Readonly<Record<string, string | undefined>>;

export interface JoinedChecksum {
  /** The header with the checksum, which names the algorithm. */
  readonly header: string;
  readonly type: 'COMPOSITE' | 'FULL_OBJECT';
}

export interface PartChecksum {
  readonly bytes: number;
  /** In Base64. */
  readonly checksum: string;
}

interface Polynomial {
  readonly bits: number;
  readonly value: bigint;
}

const POLYNOMIALS: Readonly<Record<string, Polynomial>> = {
  [`${CHECKSUM_PREFIX}crc32`]: { bits: 32, value: 0xed_b8_83_20n },
  [`${CHECKSUM_PREFIX}crc32c`]: { bits: 32, value: 0x82_f6_3b_78n },
  [`${CHECKSUM_PREFIX}crc64nvme`]: { bits: 64, value: 0x9a_6c_93_29_ac_4b_c9_b5n },
};
/** The only algorithm that defaults to FULL_OBJECT. */
const FOR_WHOLE_FILES = `${CHECKSUM_PREFIX}crc64nvme`;

/** The checksum that a new upload requests in its headers. Throws S3Error. */
export function checksumOfUpload(headers: Headers): JoinedChecksum | undefined {
  const { 'x-amz-checksum-algorithm': algorithm, 'x-amz-checksum-type': type } = headers;
  if (algorithm !== undefined) return joinedBy(checksumHeader(algorithm), type);
  if (type === undefined) return undefined;
  const message =
    'The x-amz-checksum-type header can only be used with the x-amz-checksum-algorithm header.';
  throw new S3Error('InvalidRequest', message);
}

/**
 * The checksum that a client verifies on completing an upload. Throws S3Error if it cannot be
 * computed.
 */
export function checksumToCompare(
  headers: Headers,
  begun: JoinedChecksum | undefined,
): { readonly joined: JoinedChecksum; readonly given?: string } | undefined {
  const [header] = Object.keys(headers).filter(isChecksumHeader);
  const type = headers['x-amz-checksum-type'] ?? begun?.type;
  if (begun !== undefined && (header ?? begun.header) === begun.header && type === begun.type) {
    const given = header && headers[header];
    return { joined: begun, ...(given !== undefined && { given }) };
  }
  if (begun !== undefined) {
    const as = `${begun.header} and the checksum type ${begun.type}`;
    const message = `The upload was created with ${as}. The complete request must use the same.`;
    throw new S3Error('InvalidRequest', message);
  }
  if (header === undefined) return undefined;
  const given = headers[header] ?? '';
  const guessed = isComposite(given) || !(header in POLYNOMIALS) ? 'COMPOSITE' : 'FULL_OBJECT';
  return { joined: joinedBy(header, type ?? guessed), given };
}

function joinedBy(header: string, given: string | undefined): JoinedChecksum {
  if (newChecksum(header) === undefined) throw unknownChecksum(header);
  const type = given ?? (header === FOR_WHOLE_FILES ? 'FULL_OBJECT' : 'COMPOSITE');
  const isCrc = header in POLYNOMIALS;
  const isPossible = type === 'COMPOSITE' ? header !== FOR_WHOLE_FILES : isCrc;
  if ((type === 'COMPOSITE' || type === 'FULL_OBJECT') && isPossible) return { header, type };
  const name = header.slice(CHECKSUM_PREFIX.length);
  const message = `The ${type} checksum type cannot be used with the ${name} checksum algorithm.`;
  throw new S3Error('InvalidRequest', message);
}

export async function joinedChecksum(
  { header, type }: JoinedChecksum,
  parts: readonly PartChecksum[],
): Promise<string> {
  const polynomial = POLYNOMIALS[header];
  if (type === 'FULL_OBJECT' && polynomial !== undefined) return joinedCrc(polynomial, parts);
  const whole = newChecksum(header)!;
  whole.update(Buffer.concat(parts.map(({ checksum }) => Buffer.from(checksum, 'base64'))));
  return `${await whole.digest()}-${parts.length}`;
}

function joinedCrc(polynomial: Polynomial, parts: readonly PartChecksum[]): string {
  // Nearly all parts have the same length.
  const powers = new Map<number, bigint>();
  let crc = 0n;
  for (const { bytes, checksum } of parts) {
    const power = powers.get(bytes) ?? powerOf(bytes, polynomial);
    powers.set(bytes, power);
    const own = BigInt(`0x${Buffer.from(checksum, 'base64').toString('hex')}`);
    crc = product(crc, power, polynomial) ^ own;
  }
  const digits = polynomial.bits / 4;
  return Buffer.from(crc.toString(16).padStart(digits, '0'), 'hex').toString('base64');
}

/** x^(8 · bytes), by squares. */
function powerOf(bytes: number, polynomial: Polynomial): bigint {
  const one = 1n << BigInt(polynomial.bits - 1);
  let power = one;
  let square = one >> 8n;
  for (let left = bytes; left > 0; left = Math.floor(left / 2)) {
    if (left % 2 === 1) power = product(power, square, polynomial);
    square = product(square, square, polynomial);
  }
  return power;
}

function product(a: bigint, b: bigint, { bits, value }: Polynomial): bigint {
  let sum = 0n;
  for (let bit = 1n << BigInt(bits - 1); bit > 0n; bit >>= 1n) {
    if (a & bit) sum ^= b;
    b = b & 1n ? (b >> 1n) ^ value : b >> 1n;
  }
  return sum;
}
