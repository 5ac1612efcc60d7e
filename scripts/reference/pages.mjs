/**
 * Builds the generated pages of docs/reference/ from the tables that the server itself uses. Modules are
 * loaded through injected functions, so that the script can use the compiled modules and the test
 * can use the sources.
 */
import { commandsPage } from './commands.mjs';
import { configurationPage } from './configuration.mjs';
import { errorsPage } from './errors.mjs';
import { fastPathsPage } from './fast-paths.mjs';
import { functionPages } from './functions.mjs';
import { javascriptFunctionsPage } from './javascript-functions.mjs';
import { LIMIT_MODULES, limitsPage } from './limits.mjs';
import { metricsPage } from './metrics.mjs';

/**
 * `load` imports a module of src/ by its path without extension, `readSource` gives its text.
 * Returns the text of each page by its path under docs/reference/.
 */
export async function referencePages({ load, readSource }) {
  const { groupedOptions, environmentName } = await load('host/config/options');
  const { FLAG_ALIASES } = await load('host/config/aliases');
  const { SERVICE_ERRORS } = await load('base/errors');
  const { documentedFunctions } = await load('query/analyse/functions/registry');
  const { instantiate } = await load('query/analyse/functions/resolve');
  const { NATIVE_STRING_FUNCTIONS } = await load('query/lower/api');
  const { FAST_PATH_DESCRIPTIONS } = await load('base/fast-paths');
  const { createProgram } = await load('cli/program');
  const { valueText } = await load('cli/help');
  const limits = await Promise.all(LIMIT_MODULES.map(load));
  return new Map([
    ['cli.md', commandsPage(createProgram(), valueText)],
    ['configuration.md', configurationPage(groupedOptions(), environmentName, FLAG_ALIASES)],
    ['errors.md', errorsPage(SERVICE_ERRORS)],
    ['fast-paths.md', fastPathsPage(FAST_PATH_DESCRIPTIONS)],
    ['limits.md', limitsPage(LIMIT_MODULES.map(readSource), Object.assign({}, ...limits))],
    ['metrics.md', await metricsPage(load)],
    ...functionPages(documentedFunctions()),
    [
      'sql/javascript.md',
      javascriptFunctionsPage(documentedFunctions(), instantiate, NATIVE_STRING_FUNCTIONS),
    ],
  ]);
}
