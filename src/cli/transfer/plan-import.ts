/** Plans an import: how its files are parsed and how their columns are mapped. */
import { writeFileSync } from 'node:fs';
import { type Mapping, type MappingHints, mappedColumns, type Survey } from '../../import/api.ts';
import {
  columnsOf,
  fileNames,
  findClash,
  locationOf,
  type SourceFile,
  scanMappedFiles,
  surveyFiles,
  surveyMapping,
} from '../../import/send/api.ts';
import type { TableName } from '../demo/write.ts';
import type { ImportFlags } from '../flags.ts';
import { checkStatedZones, printLayout } from './describe-layout.ts';
import { describeFile, describeMapping, describeQuestion } from './describe-mapping.ts';
import { mappingFrom, mappingHints, usage } from './import-flags.ts';
import type { ImportPlan } from './import-state.ts';
import type { InputFiles } from './input-files.ts';
import { ParseThreads } from './parse-threads.ts';
import { Progress } from './progress.ts';
import type { TableShape } from './target-table.ts';

/** What an export says about its own columns. */
type Described = { readonly mapping?: Mapping | undefined };

/** The mapping that was given, or that an export has. */
export function explicitMapping(flags: ImportFlags, manifest: Described | undefined) {
  return flags.mapping === undefined ? manifest?.mapping : mappingFrom(flags.mapping);
}

function hintsWithFiles(flags: ImportFlags): MappingHints {
  const { fileDimension: name } = flags;
  const hints = mappingHints(flags);
  return name === undefined
    ? hints
    : { ...hints, dimensions: { ...hints.dimensions, [name]: name } };
}

function hintsOfTable(
  shape: TableShape | undefined,
  flags: ImportFlags,
  { profile }: Survey,
): Partial<MappingHints> {
  if (shape === undefined) return {};
  const { hasTime, renamedTime } = shape.kind;
  const column = flags.time ?? profile.columns.find(({ name }) => name === renamedTime)?.name;
  const time = { ...mappingHints(flags).time, column };
  return { time, isLookup: !hasTime };
}

/** A table with a time needs one in each row, and a lookup table would drop it. */
function checkTime(
  hasTime: boolean,
  { flags, target, manifest, shape }: Parameters<typeof planOf>[1],
): void {
  const isLookup = shape ? !shape.kind.hasTime : !hasTime && (flags.key ?? manifest) !== undefined;
  if (hasTime !== isLookup) return;
  const name = `${target.database}.${target.table}`;
  throw usage(
    isLookup
      ? `${name} is a lookup table, so the mapping must have no time`
      : `${name} is no lookup table, so the rows need a time: time.column has to name a column`,
  );
}

/** A column that no file has would be taken for one without values. */
function checkColumns(mapping: Mapping, files: readonly SourceFile[]): void {
  // The columns of other files than CSV are known when they are read.
  if (!files.every(({ layout }) => layout !== undefined)) return;
  const columns = new Set(files.flatMap(columnsOf));
  const lower = new Set([...columns].map((name) => name.toLowerCase()));
  const missing = mappedColumns(mapping).find((name) => !lower.has(name.toLowerCase()));
  if (missing === undefined || files.length === 0) return;
  throw usage(
    `there is no column ${missing}, which the mapping names, but ${[...columns].join(', ')}`,
  );
}

/** Scans the files, infers the mapping and prints it. Throws a usage error if it is ambiguous. */
export async function planOf(
  opened: readonly SourceFile[],
  context: {
    readonly inputs: InputFiles;
    readonly flags: ImportFlags;
    readonly target: TableName;
    readonly manifest: Described | undefined;
    readonly shape: TableShape | undefined;
  },
): Promise<ImportPlan> {
  const { inputs, flags, target, manifest, shape } = context;
  const explicit = explicitMapping(flags, manifest);
  if (flags.key !== undefined || explicit) checkTime(explicit?.time !== undefined, context);
  if (explicit !== undefined) {
    const { files, ignored } = await scanMappedFiles(inputs, opened, explicit);
    printLayout(files, ignored);
    checkColumns(explicit, files);
    if (flags.dryRun)
      process.stderr.write(
        `All columns are mapped as in ${flags.mapping ?? 'the manifest of the export'}.\n`,
      );
    return { files, mapping: explicit };
  }
  const progress = new Progress(
    'reading',
    opened.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  const onRead = (read: Parameters<Progress['add']>[0]) => progress.add(read);
  const { timezone: zone } = flags;
  const tallies = new ParseThreads();
  const survey = await surveyFiles(inputs, opened, { zone, onRead, tallies }).finally(() =>
    tallies.close(),
  );
  const { files, profile, rows } = survey;
  progress.end();
  for (const file of files) process.stderr.write(`${describeFile(file)}\n`);
  printLayout(files, survey.ignored);
  if (rows === 0) throw usage(`there are no rows in ${files.map(({ path }) => path).join(', ')}`);
  const guess = surveyMapping(survey, {
    table: shape?.columns ?? [],
    measureName: shape?.measureName ?? target.table,
    hints: { ...hintsWithFiles(flags), ...hintsOfTable(shape, flags, survey) },
    isExact: manifest !== undefined,
  });
  if (guess === undefined) return { files, mapping: undefined };
  if ('questions' in guess) {
    throw usage(guess.questions.map(describeQuestion).join('\n'));
  }
  const { mapping } = guess;
  if (zone === undefined) checkStatedZones(survey, mapping);
  const mayClash = mapping.time && !flags.appendOnly && !shape?.kind.keepsEqualRows;
  if (mayClash && flags.dimensions === undefined && flags.fileDimension === undefined) {
    const clash = await findClash(inputs, files, mapping);
    if (clash !== undefined) throw usage(clashQuestion(files, clash));
  }
  const nameSource = flags.measureName
    ? 'from a flag'
    : shape?.measureName
      ? 'from the table'
      : 'the name of the table';
  process.stderr.write(`${describeMapping(guess, profile.columns, nameSource)}\n`);
  if (flags.saveMapping !== undefined) {
    writeFileSync(flags.saveMapping, `${JSON.stringify(mapping, null, 2)}\n`);
  }
  return { files, mapping };
}

const NAMES_LISTED_MAX = 3;

function clashQuestion(
  files: readonly SourceFile[],
  [one, other]: readonly [SourceFile, SourceFile],
): string {
  const names = fileNames(files.map(locationOf));
  const listed =
    names.slice(0, NAMES_LISTED_MAX).join(', ') + (names.length > NAMES_LISTED_MAX ? ', …' : '');
  return (
    `${locationOf(one)} and ${locationOf(other)} have different values for the same timestamps, and no column ` +
    `distinguishes their series. Use --file-dimension file to distinguish them by the names of ` +
    `the files (${listed}), or specify the identifying columns with --dimensions.`
  );
}
