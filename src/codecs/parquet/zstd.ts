/**
 * Compresses and decompresses the pages of objects. Node has built-in Zstandard since versions
 * 22.15 and 24. Older versions only decompress, with a WebAssembly package loaded on demand.
 *
 * Node's synchronous functions set up a stream and allocate the output on each call, which takes as
 * long as decoding a small page, and they cannot end a block early. The native handle of a stream
 * can do without both. It is not documented, so it is used only after it has passed a round trip.
 */
import * as zlib from 'node:zlib';

/**
 * Throws unless the bytes decompress to exactly this length. Returns the result of `allocate`,
 * which may be longer, and which is called only if the length is possible.
 */
export type Decompress = (
  bytes: Uint8Array,
  length: number,
  allocate?: (length: number) => Uint8Array,
) => Uint8Array;

type DecompressInto = (bytes: Uint8Array, into: Uint8Array) => void;

/**
 * Returns one frame. A block ends at each offset of `breaks`, so that the parts between them get
 * their own entropy tables.
 */
export type Compress = (bytes: Uint8Array, level: number, breaks?: readonly number[]) => Uint8Array;

/** The arguments are the flush mode, and the array, offset and length of the input and the output. */
type Write = [number, Uint8Array, number, number, Uint8Array, number, number];

interface NativeStream {
  readonly _handle: {
    onerror: (message: string) => void;
    writeSync(...write: Write): void;
    reset(): void;
  };
  /** The bytes that the last write left unused in its output and in its input. */
  readonly _writeState: Uint32Array;
  close(): void;
}

interface NativeZstd {
  createZstdCompress(options: object): NativeStream;
  createZstdDecompress(options: object): NativeStream;
  zstdCompressSync(bytes: Uint8Array, options: object): Uint8Array;
  zstdDecompressSync(bytes: Uint8Array, options: object): Uint8Array;
}

const native = 'zstdCompressSync' in zlib ? (zlib as unknown as NativeZstd) : undefined;

/** A block of 128 KB takes at least four bytes. */
const RATIO_MAX = 32_768;
/** The smallest chunk size that Node accepts. */
const CHUNK_BYTES_MIN = 64;
/** The numbers of ZSTD_c_compressionLevel, ZSTD_e_flush and ZSTD_e_end. */
const [LEVEL, FLUSH, END] = [100, 1, 2];

interface Codec {
  readonly compress: Compress;
  readonly decompress: DecompressInto;
}

let codec: Codec | undefined;
let loaded: Promise<Decompress> | undefined;

/** Returns undefined if this version of Node cannot compress. */
export function zstdEncoder(): Compress | undefined {
  return nativeCodec()?.compress;
}

export function zstdDecoder(): Promise<Decompress> {
  loaded ??= Promise.resolve(nativeCodec()?.decompress ?? loadPackage()).then(withLengthCheck);
  return loaded;
}

function withLengthCheck(decompress: DecompressInto): Decompress {
  return (bytes, length, allocate = Buffer.allocUnsafeSlow) => {
    if (length > bytes.length * RATIO_MAX) {
      throw new Error('a page of an object cannot be decompressed: its length is impossible');
    }
    const output = allocate(length);
    decompress(bytes, output.subarray(0, length));
    return output;
  };
}

function nativeCodec(): Codec | undefined {
  if (native !== undefined) codec ??= checkedHandles(native) ?? documentedCodec(native);
  return codec;
}

function documentedCodec(zstd: NativeZstd): Codec {
  return {
    compress: (bytes, level) => zstd.zstdCompressSync(bytes, optionsOf(bytes, level)),
    decompress(bytes, into) {
      // Node allocates another chunk as soon as one is full.
      const size = Math.max(CHUNK_BYTES_MIN, into.length + 1);
      const options = { chunkSize: size, maxOutputLength: size };
      fill(into, () => zstd.zstdDecompressSync(bytes, options));
    },
  };
}

/** With the length in its header, a frame is decompressed in one pass, without a window buffer. */
function optionsOf({ length }: Uint8Array, level: number): object {
  return { params: { [LEVEL]: level }, pledgedSrcSize: length };
}

function checkedHandles(zstd: NativeZstd): Codec | undefined {
  try {
    const handles = { compress: handleEncoder(zstd), decompress: handleDecoder(zstd) };
    const sample = Uint8Array.from({ length: 256 }, (_, at) => at % 7);
    const copy = new Uint8Array(sample.length);
    handles.decompress(handles.compress(sample, 1, [100]), copy);
    return Buffer.compare(sample, copy) === 0 ? handles : undefined;
  } catch {
    return undefined;
  }
}

function handleEncoder(zstd: NativeZstd): Compress {
  let output = new Uint8Array(0);
  return (bytes, level, breaks = []) => {
    // Incompressible bytes grow by the headers of the frame and of its blocks.
    const bytesMax = bytes.length + (bytes.length >> 7) + 64 * (breaks.length + 2);
    if (output.length < bytesMax) output = new Uint8Array(bytesMax);
    const stream = zstd.createZstdCompress({
      ...optionsOf(bytes, level),
      chunkSize: CHUNK_BYTES_MIN,
    });
    try {
      const write = writerOf(stream);
      let [from, free] = [0, output.length];
      for (const [at, until] of [...breaks, bytes.length].entries()) {
        const mode = at === breaks.length ? END : FLUSH;
        free = write(mode, bytes, from, until - from, output, output.length - free, free);
        if (free <= 0) throw new Error('a page of an object cannot be compressed');
        from = until;
      }
      return output.slice(0, output.length - free);
    } finally {
      stream.close();
    }
  };
}

function handleDecoder(zstd: NativeZstd): DecompressInto {
  const stream = zstd.createZstdDecompress({ chunkSize: CHUNK_BYTES_MIN });
  const write = writerOf(stream);
  return (bytes, into) => {
    // A damaged page may have left a frame unfinished.
    stream._handle.reset();
    if (write(FLUSH, bytes, 0, bytes.length, into, 0, into.length) !== 0) throw damaged();
  };
}

/** The function returns the unused bytes of the output, or -1 unless it consumed all the input. */
function writerOf({ _handle: handle, _writeState: unused }: NativeStream) {
  let hasFailed = false;
  handle.onerror = () => {
    hasFailed = true;
  };
  return (...write: Write): number => {
    hasFailed = false;
    handle.writeSync(...write);
    return hasFailed || unused[1] !== 0 ? -1 : unused[0]!;
  };
}

async function loadPackage(): Promise<DecompressInto> {
  const { ZSTDDecoder } = await import('zstddec');
  const decoder = new ZSTDDecoder();
  await decoder.init();
  return (bytes, into) => fill(into, () => decoder.decode(bytes, into.length));
}

function fill(into: Uint8Array, decompress: () => Uint8Array): void {
  let page: Uint8Array;
  try {
    page = decompress();
  } catch (cause) {
    throw damaged({ cause });
  }
  // The package reports a failure only by returning fewer bytes.
  if (page.length !== into.length) throw damaged();
  into.set(page);
}

function damaged(options?: ErrorOptions): Error {
  return new Error('a page of an object cannot be decompressed', options);
}
