/** The entry point of a thread that surveys and converts blocks of CSV files for an import. */
import { parentPort } from 'node:worker_threads';
import { assertDefined } from '../../base/assert.ts';
import { freeBytes } from '../../host/memory/garbage-collection.ts';
import { movable, post } from '../../host/threads/thread-messages.ts';
import {
  type Block,
  type BlockFormat,
  localParsers,
  type TallyFormat,
} from '../../import/send/api.ts';

/** The thread responds to each request, in order, with the result of the method of BlockParsers. */
export interface ParseRequest {
  /** Absent if it is the same as in the previous request. With a mapping, the block is converted. */
  readonly format: BlockFormat | TallyFormat | undefined;
  readonly block: Block;
}

const port = assertDefined(parentPort ?? undefined, 'the port of a parse thread');
const parsers = localParsers();
let current: ParseRequest['format'];

port.on('message', async (request: ParseRequest) => {
  const format = assertDefined(request.format ?? current, 'a format');
  current = format;
  if ('mapping' in format) {
    const parsed = await parsers.parse(format, request.block);
    const memory = parsed?.columns.flatMap(({ bytes, ids }) => [movable(bytes), movable(ids)]);
    post(port, parsed, memory);
  } else post(port, await parsers.tally(format, request.block));
  freeBytes(request.block.bytes);
});
