/** Puts headers before compressed pages, and describes the column chunk that they make up. */
import { ByteWriter } from 'hyparquet-writer';
import { writePageHeader } from 'hyparquet-writer/src/datapage.js';
import { sumOf } from '../../base/numbers/arithmetic.ts';

const HEADER_BYTES_MAX = 32;

export type Encoding =
  'PLAIN' | 'RLE' | 'RLE_DICTIONARY' | 'DELTA_BINARY_PACKED' | 'BYTE_STREAM_SPLIT';

export interface Page {
  readonly values: number;
  readonly rawBytes: number;
  readonly compressed: Uint8Array;
}

export function joinPages(
  { encoding, dictionary }: { readonly encoding: Encoding; readonly dictionary?: Page },
  data: readonly Page[],
) {
  const pages = dictionary ? [dictionary, ...data] : data;
  const levels = { definition_level_encoding: 'RLE', repetition_level_encoding: 'RLE' } as const;
  const out = new ByteWriter(sumOf(pages, (page) => page.compressed.length + HEADER_BYTES_MAX));
  let savedBytes = 0;
  let dataOffset = 0;
  for (const page of pages) {
    const { values, rawBytes, compressed: body } = page;
    writePageHeader(out, {
      uncompressed_page_size: rawBytes,
      compressed_page_size: body.length,
      ...(page === dictionary
        ? {
            type: 'DICTIONARY_PAGE',
            dictionary_page_header: { num_values: values, encoding: 'PLAIN' },
          }
        : { type: 'DATA_PAGE', data_page_header: { num_values: values, encoding, ...levels } }),
    });
    out.appendBytes(body);
    savedBytes += rawBytes - body.length;
    if (page === dictionary) dataOffset = out.offset;
  }
  const encodings: Encoding[] = dictionary ? ['RLE', 'PLAIN', encoding] : ['RLE', encoding];
  return {
    bytes: out.getBytes(),
    codec: 'ZSTD' as const,
    encodings,
    total_compressed_size: BigInt(out.offset),
    total_uncompressed_size: BigInt(out.offset + savedBytes),
    data_page_offset: BigInt(dataOffset),
    ...(dictionary && { dictionary_page_offset: 0n }),
  };
}
