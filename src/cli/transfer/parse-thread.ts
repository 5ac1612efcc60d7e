/** The entry point of a thread that parses blocks of CSV files for an import. */
import { parentPort } from 'node:worker_threads';
import { assertDefined } from '../../base/assert.ts';
import { movable, post } from '../../host/threads/thread-messages.ts';
import { type Block, type BlockFormat, BlockParser } from '../../import/send/api.ts';

/** The thread responds to each request, in order, with the result of `BlockParser.parse`. */
export interface ParseRequest {
  /** Absent if it is the same as in the previous request. */
  readonly format: BlockFormat | undefined;
  readonly block: Block;
}

const port = assertDefined(parentPort ?? undefined, 'the port of a parse thread');
let parser: BlockParser | undefined;

port.on('message', ({ format, block }: ParseRequest) => {
  if (format !== undefined) parser = new BlockParser(format);
  const parsed = assertDefined(parser, 'a parser').parse(block);
  const memory = parsed?.columns.flatMap(({ bytes, ids }) => [movable(bytes), movable(ids)]);
  post(port, parsed, memory);
});
