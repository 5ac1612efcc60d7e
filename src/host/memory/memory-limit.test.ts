import { describe, expect, test } from 'vitest';
import { cgroupLimit } from './memory-limit.ts';

const GB = 2 ** 30;
const limitOf = (files: Readonly<Record<string, string>>) => cgroupLimit((path) => files[path]);

describe('cgroupLimit()', () => {
  test('takes the smallest limit on the way up, in version 2', () => {
    expect(
      limitOf({
        '/proc/self/cgroup': '0::/system.slice/tessera.service/inner\n',
        '/sys/fs/cgroup/system.slice/tessera.service/inner/memory.max': 'max\n',
        '/sys/fs/cgroup/system.slice/tessera.service/memory.max': `${GB}\n`,
        '/sys/fs/cgroup/system.slice/memory.max': `${2 * GB}\n`,
      }),
    ).toBe(GB);
  });

  test('reads version 1, beside controllers that have no say in it', () => {
    expect(
      limitOf({
        '/proc/self/cgroup': '5:cpu,cpuacct:/a/b\n4:memory:/a/b\n0::/\n',
        '/sys/fs/cgroup/memory/a/b/memory.limit_in_bytes': '9223372036854771712\n',
        '/sys/fs/cgroup/memory/a/memory.limit_in_bytes': `${3 * GB}\n`,
        '/sys/fs/cgroup/memory/memory.limit_in_bytes': '9223372036854771712\n',
      }),
    ).toBe(3 * GB);
  });

  test("finds a container's own group although its path is one of the host", () => {
    expect(
      limitOf({
        '/proc/self/cgroup': '4:memory:/docker/0123\n',
        '/sys/fs/cgroup/memory/memory.limit_in_bytes': `${GB}\n`,
      }),
    ).toBe(GB);
  });

  test('knows of none where there are no groups, or none with a limit', () => {
    expect(limitOf({})).toBeUndefined();
    expect(
      limitOf({ '/proc/self/cgroup': '0::/\n', '/sys/fs/cgroup/memory.max': 'max\n' }),
    ).toBeUndefined();
  });
});
