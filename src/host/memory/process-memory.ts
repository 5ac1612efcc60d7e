/** Memory of the process, through an interface that tests can replace. */
import { readFileSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';

export interface ProcessMemory {
  /** Bytes of all threads, as the system counts them. */
  residentBytes(): number;
  /** Bytes of the calling thread's JavaScript heap and its buffers, without shared memory. */
  heapBytes(): number;
  /** Bytes that the process has to stay below; undefined when only its components have limits. */
  readonly bytesMax?: number;
}

let residentBytes = 0;

let codeBytes = 0;

export const systemMemory = {
  /**
   * The system provides the size in a file. If it refuses to open the file, the last value is
   * used.
   */
  residentBytes(): number {
    try {
      residentBytes = process.memoryUsage.rss();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).syscall !== 'uv_resident_set_memory') throw error;
    }
    return residentBytes;
  },
  heapBytes(): number {
    const heap = getHeapStatistics();
    return heap.total_physical_size + heap.malloced_memory + heap.external_memory;
  },
  /** Resident bytes of the executable and its libraries. Only Linux reports them. */
  codeBytes(): number {
    try {
      const status = readFileSync('/proc/self/status', 'latin1');
      codeBytes = Number(/^RssFile:\s*(\d+)/m.exec(status)?.[1] ?? 0) * 1024;
    } catch (error) {
      if (!(error instanceof Error && 'code' in error)) throw error;
    }
    return codeBytes;
  },
};
