/**
 * The entry point of a thread of bulk loads. It is a sealing thread that lowers its priority first,
 * because loading its code takes long enough to delay live requests.
 */
import { giveWay } from '../../host/threads/thread-priority.ts';

giveWay('load');
await import('./seal-thread.ts');
