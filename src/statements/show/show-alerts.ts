/** Answers SHOW ALERTS: the alerts and recording rules that are defined, with their statements. */
import { isAllowed, tableResource } from '../../base/caller.ts';
import { ALERT_HISTORY } from '../../base/rows/alert-history.ts';
import { intervalText, ruleStatement } from '../../catalog/api.ts';
import { columnsOf, type FixedResult } from '../../query/execute/api.ts';
import type { CatalogLookup } from '../../query/resolve/api.ts';

const COLUMNS = columnsOf({
  database: 'varchar',
  alert: 'varchar',
  kind: 'varchar',
  every: 'varchar',
  paused: 'boolean',
  rule_file: 'varchar',
  rule_group: 'varchar',
  definition: 'varchar',
});

/** Without a database, it lists those whose history the caller may read. */
export function showAlerts(lookup: CatalogLookup, only: string | undefined): FixedResult {
  const { databases } = lookup.state;
  const caller = { require: lookup.use.bind(lookup) };
  const rows = (only === undefined ? databases.sortedKeys : [only]).flatMap((database) => {
    const rules = databases.get(database)?.rules;
    const history = tableResource({ database, table: ALERT_HISTORY });
    if (rules === undefined || !isAllowed(caller, 'timestream:Select', history)) return [];
    return rules.sortedKeys.map((name) => {
      const rule = rules.get(name)!;
      const { kind, everyMs, isPaused, group } = rule;
      const [file, groupName] = [group?.file ?? null, group?.name ?? null];
      const definition = ruleStatement(database, name, rule);
      return [
        database,
        name,
        kind,
        intervalText(everyMs),
        `${isPaused}`,
        file,
        groupName,
        definition,
      ];
    });
  });
  return { columns: COLUMNS, rows };
}
