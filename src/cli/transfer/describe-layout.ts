/** Reports how an import reads the structure of its files, and what it leaves out. */
import { type IgnoredInput, lacksZone, type Mapping } from '../../import/api.ts';
import {
  describeIgnored,
  locationOf,
  type SourceFile,
  type Survey,
} from '../../import/send/api.ts';
import { usage } from './import-flags.ts';

export function printIgnored(ignored: readonly IgnoredInput[]): void {
  for (const line of describeIgnored(ignored, true)) process.stderr.write(`ignored ${line}\n`);
}

export function printLayout(files: readonly SourceFile[], ignored: readonly IgnoredInput[]): void {
  const column = files.find(({ layout }) => layout?.slots !== undefined)?.layout?.slots?.column;
  if (column !== undefined) {
    process.stderr.write(
      `unpivoted the columns for the times of day into ${column} and value (override with --no-unpivot)\n`,
    );
  }
  printIgnored(ignored);
}

/** Throws a usage error if the timestamps need a zone, and the files state no single clear one. */
export function checkStatedZones({ files, profile }: Survey, { time }: Mapping): void {
  if (time === undefined) return;
  const times = profile.columns.find(({ name }) => name === time.column)?.profile;
  if (times === undefined || !lacksZone(time, times)) return;
  const unclear = files.find(({ layout }) => layout?.unclearZone !== undefined);
  if (unclear !== undefined && time.zone === undefined) {
    throw usage(
      `${locationOf(unclear)} gives its time zone as '${unclear.layout?.unclearZone}'. Use --timezone.`,
    );
  }
  const [first, ...others] = files.filter(({ layout }) => layout?.zone !== undefined);
  const other = others.find(({ layout }) => layout?.zone !== first?.layout?.zone);
  if (first === undefined || other === undefined) return;
  throw usage(
    `${locationOf(first)} is in the time zone ${first.layout?.zone}, but ${locationOf(other)} is in ` +
      `${other.layout?.zone}. Import them separately, or use --timezone.`,
  );
}
