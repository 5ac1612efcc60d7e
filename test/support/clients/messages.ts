/** Encodes remote write requests for tests: protobuf, and Snappy with literals only. */

export interface SentSeries {
  readonly labels: Readonly<Record<string, string>>;
  readonly samples: readonly (readonly [value: number | 'stale', timestampMs: bigint])[];
}

export function varint(value: bigint | number): number[] {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return [...bytes, Number(rest)];
}

export function field(number: number, bytes: Uint8Array | readonly number[]): number[] {
  return [number * 8 + 2, ...varint(bytes.length), ...bytes];
}

const text = (each: string): Uint8Array => Buffer.from(each);

export function seriesOf({ labels, samples }: SentSeries): number[] {
  return [
    ...Object.entries(labels).flatMap(([name, value]) =>
      field(1, [...field(1, text(name)), ...field(2, text(value))]),
    ),
    ...samples.flatMap(sampleOf),
  ];
}

function sampleOf([value, time]: SentSeries['samples'][number]): number[] {
  const double = Buffer.alloc(8);
  if (value === 'stale') double.writeBigUInt64LE(0x7ff0_0000_0000_0002n);
  else double.writeDoubleLE(value);
  return field(2, [1 * 8 + 1, ...double, 2 * 8, ...varint(time)]);
}

export function requestOf(series: readonly SentSeries[]): Buffer {
  return Buffer.from(series.flatMap((each) => field(1, seriesOf(each))));
}

/** Remote write 2.0: the symbol table, then series that reference it by index. */
export function request2Of(series: readonly SentSeries[]): Buffer {
  const symbols = [''];
  const numberOf = (each: string): number => {
    if (!symbols.includes(each)) symbols.push(each);
    return symbols.indexOf(each);
  };
  const bodies = series.map(({ labels, samples }) => {
    const references = Object.entries(labels).flatMap((pair) =>
      pair.flatMap((each) => varint(numberOf(each))),
    );
    return field(5, [...field(1, references), ...samples.flatMap(sampleOf)]);
  });
  return Buffer.from([...symbols.flatMap((each) => field(4, text(each))), ...bodies.flat()]);
}

export interface SentMatcher {
  /** 0 to 3: equal, not equal, regex match, regex non-match. */
  readonly type: number;
  readonly name: string;
  readonly value: string;
}

/** A remote read request of one query. */
export function readRequestOf(from: bigint, to: bigint, matchers: readonly SentMatcher[]): Buffer {
  const parts = matchers.flatMap(({ type, name, value }) =>
    field(3, [1 * 8, type, ...field(2, text(name)), ...field(3, text(value))]),
  );
  return Buffer.from(field(1, [1 * 8, ...varint(from), 2 * 8, ...varint(to), ...parts]));
}

export function compressed(bytes: Uint8Array): Buffer {
  const parts: number[] = varint(bytes.length);
  for (let at = 0; at < bytes.length; at += 60) {
    const literal = bytes.subarray(at, at + 60);
    parts.push((literal.length - 1) * 4, ...literal);
  }
  return Buffer.from(parts);
}
