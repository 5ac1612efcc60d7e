/**
 * The command table. Commands are imported when they run, so that `tessera --help` does not load
 * the engine (0.3 s).
 */
import { Argument, Command } from 'commander';
import { unknownSettings } from '../host/config/environment.ts';
import { environmentName, groupedOptions } from '../host/config/options.ts';
import { VERSION } from '../host/process/version.ts';
import { addBackup } from './backup-commands.ts';
import { addCells } from './cells-commands.ts';
import { COMPLETE_COMMAND, SCRIPTS, type Shell } from './completion/scripts.ts';
import { dataFlag, withEndpoint } from './endpoint-flags.ts';
import { CommandError, EXIT, exitWith } from './exit.ts';
import {
  type AddShardsFlags,
  type ClusterDevFlags,
  type DemoFlags,
  type EndpointFlags,
  type InspectCatalogFlags,
  type InspectLogFlags,
  type InspectObjectsFlags,
  type InspectTileFlags,
  type QueryFlags,
  ROW_FORMATS,
  SHELL_FORMATS,
  type ShellFlags,
} from './flags.ts';
import { choice, examples, valueText } from './help.ts';
import { checkRepeatedFlags } from './repeated-flags.ts';
import { flagOf, flagsByName } from './setting-flags.ts';
import { addCompare, addExport, addImport } from './transfer-commands.ts';
import { addGive, addUser } from './user-commands.ts';

export async function runProgram(argv: readonly string[]): Promise<void> {
  const [, , command, ...args] = argv;
  if (command === COMPLETE_COMMAND) {
    const { printCompletions } = await import('./completion/print-completions.ts');
    return await printCompletions(createProgram(), args);
  }
  // A statement may begin with a comment, which must not be taken for a flag.
  const words = argv.map((word) => (/^--\s/.test(word) ? ` ${word}` : word));
  try {
    await createProgram().parseAsync(words);
  } catch (error) {
    if (error instanceof CommandError) exitWith(error);
    throw error;
  }
}

export function createProgram(): Command {
  const program = new Command('tessera')
    .description('A time-series database that speaks the API of Amazon Timestream')
    .version(VERSION)
    .addHelpText(
      'before',
      examples(
        'tessera serve                     and in another terminal:',
        'tessera demo',
        'tessera query "SHOW DATABASES"',
      ),
    )
    .configureHelp({ optionDescription: valueText, argumentDescription: valueText })
    .enablePositionalOptions()
    .configureOutput({ outputError: (text, write) => write(oneLine(text)) })
    .hook('preAction', (_, command) => warnOfUnknownSettings(command.name()))
    // commander exits with 1 on a usage error, but here 1 means that a statement failed.
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? EXIT.ok : EXIT.usage));

  const serve = program
    .command('serve')
    .description('run a server')
    .addHelpText(
      'before',
      examples('tessera serve --data ./tessera-data', 'tessera serve --in-memory --port 0'),
    )
    .action(async (flags: Record<string, string | boolean>) => {
      const { serve } = await import('./serve.ts');
      await serve(flagsByName(flags));
    });
  for (const { group, option } of groupedOptions()) {
    serve.addOption(flagOf(option).helpGroup(`${group}:`));
  }

  addQueries(program);
  addEnvironment(program);
  addDoctor(program);

  addTables(program);
  addImport(program);
  addExport(program);
  addCompare(program);
  addUser(program);
  addGive(program);
  addClock(program);
  addCluster(program);
  addCells(program);
  addInspect(program);
  addBackup(program);
  addCompletion(program);
  checkRepeatedFlags(program);
  return program;
}

function addTables(program: Command): void {
  withEndpoint(program.command('create <name>'))
    .description('create a database, or a table and its database: DATABASE[.TABLE]')
    .addHelpText('before', examples('tessera create plant', 'tessera create plant.sensors'))
    .action(async (name: string, flags: EndpointFlags) => {
      const { create } = await import('./create.ts');
      await create(name, flags);
    });

  withEndpoint(program.command('demo'))
    .description("load AWS's sample tables and one sample of this host's metrics")
    .addHelpText('before', examples('tessera demo', 'tessera demo --hours 2 --live'))
    .option('--hours <hours>', 'hours of sample data to load, ending now', '3')
    .option('--live', 'keep sampling this host every second until stopped')
    .option('--no-live', 'exit after loading (the default)')
    .action(async (flags: DemoFlags) => {
      const { demo } = await import('./demo/demo.ts');
      await demo(flags);
    });
}

function addEnvironment(program: Command): void {
  program
    .command('env')
    .description('print the AWS SDK environment variables and console URL of the running server')
    .addHelpText('before', examples('eval "$(tessera env)"', 'tessera env --data ./tessera-data'))
    .addOption(dataFlag())
    .action(async (flags: EndpointFlags) => {
      const { printEnvironment } = await import('./env.ts');
      await printEnvironment(flags);
    });
}

function addDoctor(program: Command): void {
  withEndpoint(program.command('doctor'))
    .description('diagnose a running server or cluster and suggest fixes')
    .addHelpText('before', examples('tessera doctor', 'tessera doctor --endpoint 10.0.1.1:8453'))
    .action(async (flags: EndpointFlags) => {
      const { doctor } = await import('./doctor.ts');
      await doctor(flags);
    });
}

function addQueries(program: Command): void {
  withEndpoint(program.command('query <sql>'))
    .description(
      'run one statement (- reads it from stdin); prints a table on a terminal, CSV in a pipe',
    )
    .addHelpText(
      'before',
      examples(
        'tessera query "SHOW DATABASES"',
        'tessera query "SELECT * FROM sampleDB.DevOps LIMIT 10" > rows.csv',
        'tessera query "SELECT * FROM sampleDB.DevOps" --format xlsx > rows.xlsx',
        'tessera query - < report.sql',
      ),
    )
    .addOption(
      choice(
        '--format <format>',
        'output format; redirect parquet and xlsx to a file; csv and tsv do not escape formulas, ' +
          'so use xlsx for spreadsheets',
        [...ROW_FORMATS, 'parquet', 'xlsx'],
      ),
    )
    .action(async (sql: string, flags: QueryFlags) => {
      const { query } = await import('./query.ts');
      await query(sql, flags);
    });

  withEndpoint(program.command('sql'))
    .description('start an interactive SQL shell, or run statements from stdin')
    .addHelpText('before', examples('tessera sql', 'tessera sql < report.sql'))
    .addOption(
      choice(
        '--format <format>',
        'output format; xlsx has one sheet for each statement',
        SHELL_FORMATS,
      ),
    )
    .action(async (flags: ShellFlags) => {
      const { sqlShell } = await import('./shell/shell.ts');
      await sqlShell(flags);
    });
}

/** Prints warnings about unknown settings. A server writes these into its log instead. */
function warnOfUnknownSettings(command: string): void {
  if (command === 'serve') return;
  for (const warning of unknownSettings(process.env)) process.stderr.write(`tessera: ${warning}\n`);
}

function addClock(program: Command): void {
  const clock = program
    .command('clock')
    .description('control the clock of a server started with --clock manual, for tests');
  withEndpoint(clock.command('advance <duration>'))
    .description('advance the clock by a duration in ms, s, m, h or d, and print the new time')
    .addHelpText('before', examples('tessera clock advance 6h', 'tessera clock advance 30d'))
    .action(async (by: string, flags: EndpointFlags) => {
      const { advanceClock } = await import('./clock.ts');
      await advanceClock(by, flags);
    });
}

function addCluster(program: Command): void {
  const cluster = program
    .command('cluster')
    .description('run a local development cluster, or add shards to a cluster');
  cluster
    .command('dev')
    .description('run a three-zone cluster on this machine; requires nats-server')
    .addHelpText(
      'before',
      examples('tessera cluster dev', 'tessera cluster dev --data ./trial --port 0'),
    )
    .option('--data <directory>', 'directory for all cluster data', './tessera-cluster')
    .option(
      '--port <port>',
      'port of the first gateway; other processes use the following ports; 0 picks free ports',
      '8453',
    )
    .option('--roles', 'run an ingest member and a query member in each zone, and no workers')
    .action(async (flags: ClusterDevFlags) => {
      const { clusterDev } = await import('./cluster/dev.ts');
      await clusterDev(flags);
    });
  withEndpoint(cluster.command('add-shards'))
    .description('add shards to a running cluster; they cannot be removed again')
    .addHelpText('before', examples('tessera cluster add-shards --total 12'))
    .requiredOption('--total <shards>', 'number of shards that the cluster has afterwards')
    .action(async (flags: AddShardsFlags) => {
      const { addShards } = await import('./cluster/operate-cluster.ts');
      await addShards(flags);
    });
  withEndpoint(cluster.command('forget'))
    .description('stop listing and reporting a member that has been shut down for good')
    .argument('<member>', 'its name in SHOW MEMBERS')
    .addHelpText('before', examples('tessera cluster forget c1'))
    .action(async (member: string, flags: EndpointFlags) => {
      const { forgetMember } = await import('./cluster/operate-cluster.ts');
      await forgetMember(member, flags);
    });
}

function addInspect(program: Command): void {
  const inspect = program
    .command('inspect')
    .description('inspect a data directory read-only, even while a server is using it')
    .addHelpText(
      'before',
      examples(
        'tessera inspect log ./tessera-data --entries 3',
        'tessera inspect catalog --table DevOps --json',
        'tessera inspect tile --table sampleDB.DevOps',
        'tessera inspect objects --verify',
      ),
    );
  const directory = process.env[environmentName('data')] ?? './tessera-data';
  const subcommand = (name: string, description: string, ...lines: readonly string[]) =>
    inspect
      .command(name)
      .description(description)
      .addHelpText('before', examples(`tessera inspect ${name}`, ...lines))
      .argument('[directory]', 'data directory', directory)
      .option('--json', 'print one JSON object per line');

  const logs = 'show segments and entries of the WAL and metadata log; fails on corruption';
  subcommand('log', logs, 'tessera inspect log ./tessera-data --log shard-0 --entries 1')
    .option('--log <name>', 'only this log: metadata or shard-0')
    .option('--entries <count>', 'maximum number of entries to show per log', '10')
    .option('--from <index>', 'index of the first entry to show [default: show the last entries]')
    .action(async (path: string, flags: InspectLogFlags) => {
      const { inspectLog } = await import('./inspect/log.ts');
      await inspectLog(path, flags);
    });
  const catalog = 'show databases and tables with their retention, schema and tiles';
  subcommand('catalog', catalog, 'tessera inspect catalog --database sampleDB --json')
    .option('--database <name>', 'only this database')
    .option('--table <name>', 'only tables with this name')
    .action(async (path: string, flags: InspectCatalogFlags) => {
      const { inspectCatalog } = await import('./inspect/catalog.ts');
      await inspectCatalog(path, flags);
    });
  const tiles = 'show tiles with their bounds, WAL rows and objects';
  subcommand('tile', tiles, 'tessera inspect tile --table sampleDB.DevOps')
    .option('--table <database.table>', 'only tiles of this table')
    .option('--tile <id>', 'only this tile')
    .action(async (path: string, flags: InspectTileFlags) => {
      const { inspectTile } = await import('./inspect/tile.ts');
      await inspectTile(path, flags);
    });
  const objects = 'list objects with size and age; fails if a tile object is missing or corrupt';
  subcommand('objects', objects, 'tessera inspect objects ./tessera-data --verify')
    .option('--verify', 'also read tile objects and verify their checksums and contents')
    .action(async (path: string, flags: InspectObjectsFlags) => {
      const { inspectObjects } = await import('./inspect/objects.ts');
      await inspectObjects(path, flags);
    });
}

function addCompletion(program: Command): void {
  program
    .command('completion')
    .description('print a shell completion script for commands, flags and names')
    .addHelpText(
      'before',
      examples(
        'source <(tessera completion bash)      at the end of ~/.bashrc',
        'source <(tessera completion zsh)       at the end of ~/.zshrc, after compinit',
        'tessera completion fish | source       in ~/.config/fish/config.fish',
      ),
    )
    .addArgument(new Argument('<shell>', 'target shell').choices(Object.keys(SCRIPTS)))
    .action((shell: Shell) => void process.stdout.write(SCRIPTS[shell]));
}

/**
 * Shortens commander's usage error to one line, followed by a suggestion or a pointer to `--help`.
 */
function oneLine(text: string): string {
  const [, what = text, suggestion] =
    /^error: (.*?)\.?\n(?:\((Did you mean .*\?)\)\n)?$/s.exec(text) ?? [];
  return `tessera: ${what}. ${suggestion ?? 'See --help.'}\n`;
}
