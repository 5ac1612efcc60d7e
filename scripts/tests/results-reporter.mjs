/**
 * A Vitest reporter for vitest.mjs. It writes each test's outcome and each file's duration to
 * the file named by VITEST_RESULTS_FILE. Vitest's own JSON report omits the time that files spend
 * starting and stopping their servers.
 */
import { writeFileSync } from 'node:fs';

const STDERR_LENGTH_MAX = 1500;

export default class ResultsReporter {
  #vitest;
  /** The end of what each file has printed on stderr, such as the log of a server that died. */
  #stderr = new Map();

  onInit(vitest) {
    this.#vitest = vitest;
  }

  onUserConsoleLog({ type, taskId, content }) {
    if (type !== 'stderr') return;
    const source = this.#vitest.state.getReportedEntityById(taskId);
    const module = source?.module ?? source;
    this.#stderr.set(
      module,
      `${this.#stderr.get(module) ?? ''}${content}`.slice(-STDERR_LENGTH_MAX),
    );
  }

  onTestRunEnd(modules, errors) {
    const results = {
      files: modules.map((module) => ({ ...resultsOf(module), stderr: this.#stderr.get(module) })),
      errors: errors.map(({ stack, message }) => stack ?? message),
    };
    writeFileSync(process.env.VITEST_RESULTS_FILE, JSON.stringify(results));
  }
}

function resultsOf(module) {
  const { collectDuration, duration, setupDuration } = module.diagnostic();
  const tests = [...module.children.allTests()].map((test) => {
    const { state, errors = [] } = test.result();
    return { name: test.fullName, state, message: messageOf(errors), unmet: test.meta().unmet };
  });
  const suites = [module, ...module.children.allSuites()];
  return {
    path: module.relativeModuleId,
    seconds: (collectDuration + duration + setupDuration) / 1000,
    tests,
    // A file that cannot be loaded or prepared has no failed test.
    message: messageOf(suites.flatMap((suite) => suite.errors())),
  };
}

function messageOf(errors) {
  return errors.map(({ stack, message }) => stack ?? message).join('\n');
}
