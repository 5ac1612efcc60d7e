/**
 * Decompresses Zstandard (RFC 8878) one block at a time.
 *
 *   frame    magic │ descriptor │ window │ dictionary id │ content size │ blocks │ checksum
 *   block    size (21 bits) │ type (2 bits) │ is last (1 bit) │ content
 *
 * fzstd allocates whatever window a frame declares, and decodes all the input that it is given at
 * once, although four bytes can expand to 128 KB. This module therefore reads the framing itself,
 * checks it and each block (zstandard-blocks.ts), and passes single blocks to fzstd. It also
 * verifies the checksum, which fzstd skips.
 */
import { Decompress } from 'fzstd';
import { joined } from '../../base/bytes/bytes.ts';
import { XxHash64 } from '../../base/bytes/xxhash64.ts';
import { ZSTANDARD_WINDOW_BYTES_MAX } from '../../base/limits/formats.ts';
import { BlockChecker } from './zstandard-blocks.ts';
import { damaged } from './zstandard-tables.ts';

const MAGIC = 0xfd2fb528;
/** The magic number of skippable frames, without its lowest four bits. */
const SKIPPABLE = 0x184d2a5;
const BLOCK_HEADER_BYTES = 3;
const BLOCK_BYTES_MAX = 128 * 1024;
const CHECKSUM_BYTES = 4;
const [RUN_BLOCK, COMPRESSED_BLOCK] = [1, 2];

/**
 * fzstd moves its whole window after each block. With a window above the 8 MB that the RFC
 * recommends, all but the first blocks must therefore have a minimum average size.
 */
const LARGE_WINDOW = { bytes: 8 * 1024 * 1024, freeBlocks: 256, blockBytesMin: 1024 };

interface Frame {
  readonly decoder: Decompress;
  readonly checker: BlockChecker;
  readonly windowBytes: number;
  /** The hash of the content so far, if the frame ends with a checksum. */
  readonly hash: XxHash64 | undefined;
}

export class ZstandardDecoder {
  #input: Uint8Array = new Uint8Array(0);
  #frame: Frame | undefined;
  /** The remaining bytes of a skippable frame. */
  #skipBytes = 0;
  readonly #output: Uint8Array[] = [];
  #outputBytes = 0;
  #largeWindowBlocks = 0;

  /** Yields the blocks that this chunk completes. Throws if the input is corrupt. */
  *add(chunk: Uint8Array): Generator<Uint8Array> {
    this.#input = this.#input.length === 0 ? chunk : joined([this.#input, chunk]);
    while (this.#frame === undefined ? this.#readFrameHeader() : this.#readBlock(this.#frame)) {
      yield* this.#output.splice(0);
    }
  }

  /** Throws if the input has ended inside a frame. */
  end(): void {
    if (this.#frame !== undefined || this.#input.length > 0 || this.#skipBytes > 0) {
      throw new Error('the Zstandard data is truncated');
    }
  }

  /** Returns false if more input is needed. */
  #readFrameHeader(): boolean {
    this.#skipBytes -= this.#take(this.#skipBytes).length;
    const input = this.#input;
    // No frame is shorter than this.
    if (input.length < 8) return false;
    const magic = littleEndian(input, 0, 4);
    if (magic >>> 4 === SKIPPABLE) {
      this.#skipBytes = 8 + littleEndian(input, 4, 4);
      return true;
    }
    if (magic !== MAGIC) throw damaged();
    const header = parseFrameHeader(input);
    if (header === undefined) return false;
    const { length, windowBytes, hasChecksum } = header;
    if (windowBytes > ZSTANDARD_WINDOW_BYTES_MAX) {
      throw new Error(
        `its Zstandard window is larger than ${ZSTANDARD_WINDOW_BYTES_MAX / 1024 / 1024} MB; ` +
          'unpack it, or compress it without --long',
      );
    }
    const hash = hasChecksum ? new XxHash64() : undefined;
    const decoder = new Decompress((block) => {
      hash?.add(block);
      this.#outputBytes += block.length;
      if (block.length > 0) this.#output.push(block);
    });
    const checker = new BlockChecker(Math.min(windowBytes, BLOCK_BYTES_MAX));
    this.#frame = { decoder, checker, windowBytes, hash };
    decoder.push(this.#take(length));
    return true;
  }

  /** Returns false if more input is needed. */
  #readBlock({ decoder, checker, windowBytes, hash }: Frame): boolean {
    if (this.#input.length < BLOCK_HEADER_BYTES) return false;
    const header = littleEndian(this.#input, 0, BLOCK_HEADER_BYTES);
    const isLast = (header & 1) === 1;
    const [type, size] = [(header >>> 1) & 3, header >>> 3];
    if (size > BLOCK_BYTES_MAX) throw damaged();
    const contentBytes = type === RUN_BLOCK ? 1 : size;
    const length = BLOCK_HEADER_BYTES + contentBytes + (isLast && hash ? CHECKSUM_BYTES : 0);
    if (this.#input.length < length) return false;
    if (windowBytes > LARGE_WINDOW.bytes) this.#countLargeWindowBlock();
    const block = this.#take(length);
    if (type === COMPRESSED_BLOCK)
      checker.check(block.subarray(BLOCK_HEADER_BYTES).subarray(0, size));
    try {
      decoder.push(block, isLast);
    } catch (cause) {
      throw damaged({ cause });
    }
    if (!isLast) return true;
    this.#frame = undefined;
    if (hash === undefined) return true;
    const checksum = littleEndian(block, length - CHECKSUM_BYTES, CHECKSUM_BYTES);
    if (checksum !== Number(BigInt.asUintN(32, hash.digest()))) {
      throw new Error('the Zstandard data is damaged: its checksum does not match');
    }
    return true;
  }

  #countLargeWindowBlock(): void {
    const { freeBlocks, blockBytesMin } = LARGE_WINDOW;
    if (++this.#largeWindowBlocks <= freeBlocks + this.#outputBytes / blockBytesMin) return;
    throw new Error('its Zstandard blocks are too small for their window; unpack it');
  }

  #take(length: number): Uint8Array {
    const taken = this.#input.subarray(0, length);
    this.#input = this.#input.subarray(taken.length);
    return taken;
  }
}

/** Returns undefined if the header is incomplete. */
function parseFrameHeader(input: Uint8Array) {
  const descriptor = input[4]!;
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const sizeAt = (isSingleSegment ? 5 : 6) + [0, 1, 2, 4][descriptor & 3]!;
  const sizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >>> 6]!;
  const length = sizeAt + sizeBytes;
  if (input.length < length) return undefined;
  const windowBytes = isSingleSegment
    ? littleEndian(input, sizeAt, sizeBytes) + (sizeBytes === 2 ? 256 : 0)
    : 2 ** (10 + (input[5]! >>> 3)) * (1 + (input[5]! & 7) / 8);
  return { length, windowBytes, hasChecksum: (descriptor & 4) !== 0 };
}

function littleEndian(input: Uint8Array, at: number, bytes: number): number {
  return input.subarray(at, at + bytes).reduceRight((value, byte) => value * 256 + byte, 0);
}
