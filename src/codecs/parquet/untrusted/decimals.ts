/** Formats Parquet decimals with all their digits. hyparquet would round them to doubles. */
import type { SchemaElement } from 'hyparquet';

/** A 256-bit decimal, the widest that writers produce, has 32 bytes and 76 digits. */
const DECIMAL_BYTES_MAX = 32;
const SCALE_MAX = 76;

/** Returns the number of fractional digits, or undefined if the column is not a decimal. */
export function decimalScale(element: SchemaElement): number | undefined {
  const { converted_type: converted, logical_type: logical, scale = 0 } = element;
  if (logical?.type === 'DECIMAL') return logical.scale;
  return converted === 'DECIMAL' ? scale : undefined;
}

/** `unscaled` is an integer, or its big-endian two's complement. */
export function decimalText(unscaled: number | bigint | Uint8Array, scale: number): string {
  const isTooWide = unscaled instanceof Uint8Array && unscaled.length > DECIMAL_BYTES_MAX;
  if (isTooWide || !(scale >= 0 && scale <= SCALE_MAX)) throw new Error('a decimal is too wide');
  const value = unscaled instanceof Uint8Array ? integerOf(unscaled) : unscaled;
  if (scale === 0) return String(value);
  const digits = String(value < 0 ? -value : value).padStart(scale + 1, '0');
  return `${value < 0 ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

function integerOf(bytes: Uint8Array): bigint {
  let value = 0n;
  for (const byte of bytes) value = (value << 8n) | BigInt(byte);
  return BigInt.asIntN(8 * bytes.length, value);
}
