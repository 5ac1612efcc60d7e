/**
 * The entry point of a thread that sorts the rows of bulk loads and writes them as Parquet objects.
 * That code is in seal-thread.ts. This file lowers the thread's priority before importing it,
 * because compiling it takes long enough to delay live requests.
 */
import { giveWay } from '../../host/threads/thread-priority.ts';

giveWay('load');
await import('./seal-thread.ts');
