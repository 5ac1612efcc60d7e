/**
 * Serializes partial groups, the unfinished results of a GROUP BY over some of the rows
 * (partial-groups.ts). The aggregates in scan/execute/ use it to send their groups to the thread or
 * process that merges them.
 */

import { deserialize, serialize } from 'node:v8';
import { movable } from '../../../host/threads/thread-messages.ts';
import type { PartialGroups } from './partial-groups.ts';

/**
 * Encodes groups in V8's serialization format, which stores typed arrays verbatim. Only processes
 * with the same FRAGMENT_FORMAT exchange groups.
 */
export function encodeGroups(groups: PartialGroups): Uint8Array {
  return movable(serialize(groups));
}

/** Decodes groups without copying: their arrays are views of `bytes`. */
export function decodeGroups(bytes: Uint8Array): PartialGroups {
  return deserialize(bytes) as PartialGroups;
}
