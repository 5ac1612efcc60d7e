/** Defines the import, export and compare commands, with their flags and help texts. */
import type { Command } from 'commander';
import { CLOCK_FORMATS, FILE_KINDS, TIME_FORMATS } from '../import/api.ts';
import { withEndpoint } from './endpoint-flags.ts';
import type {
  CompareFlags,
  ExportFlags,
  HistoryFlags,
  ImportFlags,
  RulesFlags,
  TimestreamFlags,
} from './flags.ts';
import { aliasedFlag, choice, examples } from './help.ts';

/** The displayed default of flags whose value is detected from the file's content. */
const DETECTED = 'auto-detected';

export function addImport(program: Command): void {
  const files = program.command('import [files...]').enablePositionalOptions();
  withEndpoint(files)
    .description('import CSV, JSON, Parquet or line protocol files into a table')
    .addHelpText(
      'before',
      examples(
        'tessera import readings.csv --database plant --table sensors --create',
        'tessera import *.csv.gz --database plant --table sensors --dry-run',
        'tessera import readings.csv --database plant --table sensors \\',
        '  --time Datum --timezone Europe/Berlin --dimensions site,line=7 --measures count:bigint',
        'tessera import ./loggers --database plant --table sensors --file-dimension logger',
        'curl … | tessera import - --database plant --table sensors',
        'tessera import s3://uploads/2024/ --database plant --table sensors',
        'tessera import ./sensors-export',
        'tessera import --undo K3JQ7WZ2MA5T --table plant.sensors',
      ),
    )
    .option('--database <name>', 'target database; optional when importing an export directory')
    .option('--table <name>', 'target table, or database.table; optional for an export directory')
    .option('--create', 'create the database and table if they do not exist')
    .option('--dry-run', 'preview the records without writing them');
  addReading(files);
  addStoring(files).action(async (paths: string[], flags: ImportFlags) => {
    if (flags.undo !== undefined) {
      const { undoImport } = await import('./transfer/undo-import.ts');
      return await undoImport(flags.undo, withDatabase(flags));
    }
    if (paths.length === 0) files.error("error: missing required argument 'files'");
    const { importFiles } = await import('./transfer/import.ts');
    await importFiles(paths, withDatabase(flags));
  });
  addTimestream(files);
  addHistory(files, 'prometheus', 'a remote read endpoint', 'http://127.0.0.1:9090');
  addHistory(
    files,
    'victoriametrics',
    'VictoriaMetrics, or a file of its export',
    'http://127.0.0.1:8428',
  );
  addRules(files);
}

/** Expands `--table plant.sensors` to `--database plant --table sensors`. */
function withDatabase<F extends Pick<ImportFlags, 'database' | 'table'>>(flags: F): F {
  const [, database, table] = /^([^.]+)\.(.+)$/s.exec(flags.table ?? '') ?? [];
  return flags.database !== undefined || table === undefined
    ? flags
    : { ...flags, database, table };
}

/** Adds the flags that control parsing and column mapping. */
function addReading(files: Command): void {
  files
    .option(
      '--s3-endpoint <url>',
      "store of s3:// inputs, or aws [default: the server's own bucket of that name, else Amazon S3]",
    )
    .addOption(choice('--format <format>', 'file format', FILE_KINDS).default(undefined, DETECTED))
    .option('--encoding <name>', `character encoding, e.g. windows-1252 [default: ${DETECTED}]`)
    .option('--separator <text>', `CSV field delimiter: a character, or tab [default: ${DETECTED}]`)
    .option('--columns <names>', 'column names, for CSV without a header row')
    .option('--header-line <line>', `line of the CSV header, or lines: 3-4 [default: ${DETECTED}]`)
    .option(
      '--row-lines <lines>',
      `first line of the CSV rows, or all: 5-90 [default: ${DETECTED}]`,
    )
    .option('--short-rows', 'accept CSV rows that lack their last values')
    .option('--no-unpivot', 'keep a column for each time of day instead of making rows of them')
    .addOption(choice('--decimal <mark>', 'decimal separator', ['.', ',']))
    .option('--time <column>', 'timestamp column')
    .addOption(choice('--time-format <format>', 'date order or epoch unit', TIME_FORMATS))
    .addOption(
      aliasedFlag('--time-of-day-format <format>', 'format of the time of day').choices(
        CLOCK_FORMATS,
      ),
    )
    .addOption(
      aliasedFlag('--timezone <name>', 'time zone of local times, e.g. Europe/Berlin').default(
        undefined,
        'UTC',
      ),
    )
    .option('--timezone-column <column>', 'column with the zone or UTC offset of each row, or none')
    .addOption(
      choice('--repeated-hour <which>', 'how to resolve ambiguous times when DST ends', [
        'first',
        'second',
      ]),
    )
    .option('--missing <texts>', 'strings to treat as NULL, e.g. -999,unavailable')
    .option('--not-missing <texts>', 'built-in NULL markers to treat as values, e.g. NULL,-999')
    .option('--dimensions <names>', 'dimension columns; name=value adds a constant dimension')
    .option('--file-dimension <name>', 'add a dimension that holds the name of the source file')
    .option('--measures <names>', 'measure columns; name:type sets the type')
    .option('--skip <names>', 'columns to ignore')
    .option(
      '--measure-name <name>',
      'measure name for all rows [default: the one the table uses, or its name]',
    )
    .option(
      '--mapping <file>',
      'read the column mapping from a JSON file written by --save-mapping',
    )
    .option('--save-mapping <file>', 'write the column mapping to a JSON file');
}

/** Adds the flags that control how rows are written and where rejected rows go. */
function addStoring(files: Command): Command {
  return files
    .option('--key <columns>', 'the key of rows without a time, which go into a lookup table')
    .option('--append-only', 'keep all rows, also those with the same series and time')
    .option('--future-window <period>', 'let the table accept times this far ahead, such as 7d')
    .option('--replace', 'overwrite existing rows with the same series and time')
    .option(
      '--record-version <number>',
      'version for all rows; a higher version replaces stored rows',
    )
    .option('--replace-import <ids>', 'replace the rows of earlier files in an append-only table')
    .option('--as-new', 'append files although they share rows with earlier imports')
    .option('--undo <id>', 'undo an import or batch load task, deleting the rows it wrote')
    .option('--connections <count>', 'number of concurrent requests', '8')
    .option(
      '--progress <file>',
      'progress file for resuming an import [default: <database>.<table>.import.json]',
    )
    .option(
      '--rejected <file>',
      'output file for rejected rows [default: <database>.<table>.rejected.csv]',
    );
}

function addTimestream(files: Command): void {
  withEndpoint(files.command('timestream'))
    .description('copy what is missing from an Amazon Timestream account, and verify the copy')
    .addHelpText(
      'before',
      examples(
        'tessera import timestream --dry-run',
        'AWS_PROFILE=work AWS_REGION=eu-west-1 tessera import timestream --only plant,sales.orders',
        'tessera import timestream --staging s3://my-staging --users',
        'tessera import timestream --cut-over',
      ),
    )
    .option('--source <url>', 'source: aws, or the URL of a Timestream-compatible server', 'aws')
    .option('--only <names>', 'databases or database.table names to copy [default: all]')
    .option('--from <time>', 'only rows at or after this time, e.g. 2026-12-18')
    .option('--dry-run', 'list what would be copied and scanned, without changing anything')
    .option('--staging <location>', 's3://bucket/prefix through which large tables are unloaded')
    .option('--s3-endpoint <url>', "store of --staging [default: the source's own, else Amazon S3]")
    .option('--users', 'also copy the IAM users that may use Timestream, and give them new keys')
    .addOption(
      choice(
        '--conflicts <choice>',
        'what happens to rows for which a client has written other values here',
        ['keep', 'replace'],
      ),
    )
    .option('--cut-over', 'after a complete copy, run the missed scheduled queries and enable them')
    .option(
      '--work <directory>',
      'directory for staged rows, reports and new access keys',
      './timestream-import',
    )
    .option('--report <file>', 'file for the report [default: <work>/report-<time>.json]')
    .option('--connections <count>', 'number of concurrent queries', '4')
    .action(async (flags: TimestreamFlags) => {
      const { importTimestream } = await import('./migrate/migrate.ts');
      await importTimestream(flags);
    });
}

function addHistory(
  files: Command,
  store: 'prometheus' | 'victoriametrics',
  what: string,
  url: string,
): void {
  withEndpoint(files.command(store))
    .description(`copy samples from ${what}`)
    .addHelpText(
      'before',
      examples(
        `tessera import ${store} --source ${url} \\`,
        '  --from 2026-01-01 --database metrics',
      ),
    )
    .requiredOption('--source <url>', 'the server, or the whole URL; it may have user:password@')
    .requiredOption('--database <name>', 'target database, which is created if it is missing')
    .option('--table <name>', 'target table', 'prometheus')
    .option('--from <time>', 'only samples at or after this time; required for a server')
    .option('--until <time>', 'only samples before this time [default: now]')
    .option('--match <selector>', 'only these series, e.g. {job="node"} [default: all]')
    .option('--header <headers...>', "headers for the source, e.g. 'X-Scope-OrgID: team'")
    .option(
      '--progress <file>',
      'progress file for resuming [default: <database>.<table>.history.json]',
    )
    .option('--report <file>', 'also save the verdict as JSON')
    .action(async (flags: HistoryFlags) => {
      const { importHistory } = await import('./transfer/history/import-history.ts');
      await importHistory(store, flags);
    });
}

function addRules(files: Command): void {
  withEndpoint(files.command('prometheus-rules <files...>'))
    .description("create alerts and recording rules from Prometheus's rule files")
    .addHelpText(
      'before',
      examples('tessera import prometheus-rules rules/*.yml --database metrics'),
    )
    .requiredOption('--database <name>', 'database of the rules and of their table')
    .option('--table <name>', 'table that the rules read, and that they record to', 'prometheus')
    .option('--interval <duration>', 'time between evaluations for groups without one', '1m')
    .option('--notify <names>', 'destinations of the alerts, separated by commas [default: all]')
    .option('--create', 'create the database and table if they do not exist')
    .option('--replace', 'also replace rules of the same name that came from elsewhere')
    .option('--prune', 'drop the rules that came from these files, and that they no longer have')
    .option('--dry-run', 'check the rules without changing anything')
    .action(async (paths: string[], flags: RulesFlags) => {
      const { importRules } = await import('./rules/import-rules.ts');
      await importRules(paths, flags);
    });
}

export function addExport(program: Command): void {
  withEndpoint(program.command('export [sql]'))
    .description('export a table or query result to files in a directory')
    .addHelpText(
      'before',
      examples(
        'tessera export --database plant --table sensors --to ./sensors-export',
        'tessera export --database plant --table sensors --to ./december --format parquet \\',
        '  --from 2026-12-01 --until 2027-01-01',
        'tessera export "SELECT site, avg(celsius) FROM plant.sensors GROUP BY site" --to ./means',
      ),
    )
    .requiredOption('--to <directory>', 'output directory; an interrupted export in it is resumed')
    .option('--database <name>', 'database of the table')
    .option('--table <name>', 'table to export, instead of a query; also as database.table')
    .addOption(
      choice(
        '--format <format>',
        'file format; values are exact, and spreadsheet formulas are not escaped',
        [...FILE_KINDS, 'arrow'],
      ).default('csv'),
    )
    .option('--gzip', 'gzip the files; Parquet is always compressed')
    .option('--from <time>', 'only rows at or after this time, e.g. 2026-12-18T08:00:00Z')
    .option('--until <time>', 'only rows before this time')
    .option('--connections <count>', 'number of concurrent queries', '4')
    .action(async (sql: string | undefined, flags: ExportFlags) => {
      const { exportRows } = await import('./transfer/export.ts');
      await exportRows(sql, withDatabase(flags));
    });
}

export function addCompare(program: Command): void {
  withEndpoint(program.command('compare'))
    .description('run a proxy that mirrors requests to two servers and reports differing results')
    .addHelpText(
      'before',
      examples(
        'AWS_PROFILE=work AWS_REGION=eu-west-1 tessera compare',
        'tessera compare --source http://127.0.0.1:8453 --endpoint http://127.0.0.1:8553',
      ),
    )
    .option('--source <url>', 'server whose responses clients receive; aws is Timestream', 'aws')
    .option('--port <port>', 'port to listen on; 0 picks a free port', '8454')
    .action(async (flags: CompareFlags) => {
      const { compare } = await import('./compare/compare.ts');
      await compare(flags);
    });
}
