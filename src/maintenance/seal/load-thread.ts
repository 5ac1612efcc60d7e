/**
 * The entry point of a thread of bulk loads. It runs the same code as the thread that writes the
 * memory store to objects. It lowers its priority first, because compiling that code takes long
 * enough to delay live requests.
 */
import { giveWay } from '../../host/threads/thread-priority.ts';

giveWay('load');
await import('./seal-thread.ts');
