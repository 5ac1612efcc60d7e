/** Decides from the outcomes of test files (results-reporter.mjs) whether a run has passed. */

const MESSAGE_LENGTH_MAX = 1500;

/**
 * Returns the summary of a run, whose last line has the totals. A skip without a reason is a
 * failure. With `mayLack`, so is a skip for any requirement (test/harness/needs.ts) but those.
 */
export function verdictOf(files, mayLack) {
  const skips = skipsOf(files);
  const isExpected = ({ requirement }) =>
    requirement === 'deployment' ||
    (requirement !== undefined && (mayLack?.includes(requirement) ?? true));
  const unexpected = skips.filter((skip) => !isExpected(skip));
  const failures = [
    ...failuresOf(files),
    ...unexpected.map(({ name, reason }) => ({ name, message: `unexpected skip: ${reason}` })),
  ];
  const passed = files.flatMap(({ tests }) => tests).filter(({ state }) => state === 'passed');
  const lines = [
    ...skips.filter(isExpected).map(({ name, reason }) => `skipped: ${name} (${reason})`),
    ...failures.map(({ name, message }) => `failed: ${name}\n${message}\n`),
    ...files
      .filter((file) => file.stderr && failuresOf([file]).length > 0)
      .map(({ path, stderr }) => `the end of the stderr of ${path}:\n${stderr}`),
    `${passed.length} passed, ${failures.length} failed`,
  ];
  return { isOk: failures.length === 0, lines };
}

export function failuresOf(files) {
  return files.flatMap(({ path, tests, message }) => {
    const failed = tests.filter(({ state }) => state === 'failed' || state === 'pending');
    const named = failed.map(({ name, message }) => failure(`${path}: ${name}`, message));
    return message === '' ? named : [...named, failure(path, message)];
  });
}

/** Vitest also skips the tests behind a failed hook, which is reported as a failure instead. */
function skipsOf(files) {
  return files
    .filter(({ message }) => message === '')
    .flatMap(({ path, tests }) =>
      tests
        .filter(({ state }) => state === 'skipped')
        .map(({ name, unmet }) => ({ name: `${path}: ${name}`, reason: 'no reason', ...unmet })),
    );
}

/** Removes Vitest's own frames from a stack trace. */
function failure(name, message) {
  const lines = message.split('\n').filter((line) => !line.includes('/node_modules/'));
  return { name, message: lines.join('\n').slice(0, MESSAGE_LENGTH_MAX) };
}
