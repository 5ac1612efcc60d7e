/**
 * Orders test files so that the cores stay busy. Without timings of an earlier run, Vitest starts
 * the largest files first, although the size of a file says little about what it does.
 */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/**
 * These files spend most of their time waiting for timeouts and elections. The cores are idle if
 * several of them run together, or if one runs last. The longest of each project comes first.
 */
export const WAITING_FILES = [
  'test/cluster/faults.test.ts',
  'test/cluster/full-nats.test.ts',
  'test/cluster/lost-zones.test.ts',
  'test/cluster/network-cuts.test.ts',
  'test/cluster/full-nats-disk.test.ts',
  'test/stores/nats-faults.test.ts',
  'test/stores/nats-metadata.test.ts',
  'test/stores/s3-store.test.ts',
  'test/stores/nats.test.ts',
];

/** These files are small because they import their many tests. They should not start last. */
export const SUITE_FILES = ['test/cluster/members.test.ts', 'test/cluster/sealed-rows.test.ts'];

export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    // Vitest reuses a worker only within a project, so its files stay together.
    const projects = [...new Set(sorted.map(({ project }) => project))];
    return projects.flatMap((each) => arranged(sorted.filter(({ project }) => project === each)));
  }
}

/** Puts the suites first, and spreads the waiting files evenly from the start. */
export function arranged<File extends { readonly moduleId: string }>(
  files: readonly File[],
): File[] {
  const among = (paths: readonly string[]) =>
    paths.flatMap((path) => files.filter(({ moduleId }) => moduleId.endsWith(path)));
  const [waiting, suites] = [among(WAITING_FILES), among(SUITE_FILES)];
  const others = files.filter((file) => !waiting.includes(file) && !suites.includes(file));
  const order = [...suites, ...others];
  const distance = Math.floor(files.length / (waiting.length + 1));
  for (const [at, file] of waiting.entries()) order.splice(at * distance, 0, file);
  return order;
}
