/** Decides whether a double can stand for a number that is written out in digits. */

/** Every number with this many significant digits survives the conversion to a double. */
export const DOUBLE_DIGITS = 15;
/** The most that toExponential() prints. */
const PRINTED_DECIMALS = 100;
const EXACT_NUMBER = /^[+-]?(\d*)(?:\.(\d*))?$/;

/**
 * Whether the nearest double lacks digits of the text, up to `scale` decimal places. It lacks none
 * if the text is a way to print that double: the shortest, or one with a fixed number of digits, as
 * with `%.17g`. A number with an exponent is approximate by definition.
 */
export function losesDigits(text: string, scale = Number.POSITIVE_INFINITY): boolean {
  if (text.length <= DOUBLE_DIGITS) return false;
  const [, whole, fraction = ''] = EXACT_NUMBER.exec(text.trim()) ?? [];
  if (whole === undefined) return false;
  const decimals = fraction.slice(0, scale);
  const carry = fraction.charAt(decimals.length) >= '5' ? 1n : 0n;
  const scaled = String(BigInt(whole + decimals) + carry);
  const double = Number(`${scaled}e-${decimals.length}`);
  const digits = significant(scaled);
  if (digits === significant(double.toExponential())) return false;
  if (digits.length > PRINTED_DECIMALS) return true;
  if (digits === significant(double.toExponential(digits.length - 1))) return false;
  // toExponential() rounds a tie up, whereas printf may round it down.
  return `${digits}5` !== significant(double.toExponential(PRINTED_DECIMALS));
}

function significant(number: string): string {
  const digits = (number.split('e')[0] ?? '').replace('.', '');
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  return digits.slice(0, end);
}
